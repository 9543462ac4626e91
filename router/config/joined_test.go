package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestJoinedManifests(t *testing.T) {
	object := func(name string) string {
		return fmt.Sprintf(`{"apiVersion": "wamp-operator.io/v1alpha1", "kind": "WampRealm",
  "metadata": {"name": %q, "labels": {"a\/b": "c"}}, "spec": {"clusterRef": {"name": "c"}, "realm": %[1]q}}`, name)
	}
	const byteOrderMark = "\ufeff"
	other := strings.ReplaceAll(goodRealm, "realm1", "realm2")
	for name, content := range map[string]string{
		"a mark after the separator":   byteOrderMark + goodRealm + "---\r\n" + byteOrderMark + other,
		"a mark before the separator":  goodRealm + byteOrderMark + "---\n" + other,
		"JSON objects on their lines":  object("a") + "\n\n  " + object("b") + "\n",
		"JSON objects on one line":     object("a") + object("b"),
		"JSON objects with marks":      byteOrderMark + object("a") + "\r\n" + byteOrderMark + object("b"),
		"a directive":                  "%YAML 1.1\n---\n" + goodRealm + "--- # next\n" + other,
		"directives and comments":      "# a\n%YAML 1.1\n%TAG ! tag:a,2000:\n\n# b\n---\n" + goodRealm + "...\n%YAML 1.1\n---\n" + other,
		"JSON objects and end markers": object("a") + "\n...\n---\n" + object("b") + "\n...\n",
		"JSON objects and separators":  object("a") + "\n---\n" + object("b"),
	} {
		if docs, err := ParseDocuments("d.yaml", []byte(content)); err != nil || len(docs.Realms) != 2 {
			t.Errorf("%s: ParseDocuments() = %+v, %v, want two realms", name, docs, err)
		}
	}
	for content, want := range map[string]string{
		object("a") + "\n" + strings.Replace(object("b"), "spec", "spek", 1): "d.yaml:4: spek: unknown field",
		object("a") + "\n" + object("b") + "\n" + `{"kind": `:                "this is not YAML",
	} {
		if _, err := ParseDocuments("d.yaml", []byte(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("ParseDocuments(%s) = %v, want %q", content, err, want)
		}
	}
}
