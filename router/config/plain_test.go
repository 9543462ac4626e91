package config

import (
	"reflect"
	"strings"
	"testing"

	kubejson "sigs.k8s.io/json"
	kubeyaml "sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// FuzzPlainObject compares the values from the syntax tree with those of kubectl's library.
func FuzzPlainObject(f *testing.F) {
	f.Add(goodRealm)
	f.Add(goodProcedure)
	f.Add("a: b\n# one\n\t# two\nc: d\n")
	scalars := `a no N Off null ~ True true 0 -0 -1 +1 007 0o7 0x1f 0b1 1_000 1e3 1.0 .5 .inf .NaN 1:30 9223372036854775808
		2030-01-01 30s 1h30m .5s -1s << = 'no' "1" "\/" "\ud83d" '' !!str *a &a a:b a?b https://a.test/#b ä`
	for scalar := range strings.FieldsSeq(scalars) {
		for _, form := range []string{"a: $\n", "$: a\n", "a: [$, {b: $}]\n", "a: ! $\n", "a: &a $\nb: *a\n", "a: |\n  $\n", "a: $\n  $\n"} {
			f.Add(strings.ReplaceAll(form, "$", scalar))
		}
	}
	f.Fuzz(func(t *testing.T, content string) {
		doc, _ := firstDocument("d.yaml", []byte(content))
		if doc == nil || doc.isJSON {
			return
		}
		got, isPlain := doc.plainObject()
		if !isPlain {
			return
		}
		var want map[string]any
		text, err := kubeyaml.YAMLToJSON(doc.source)
		must.Succeed(t, err)
		must.Succeed(t, kubejson.UnmarshalCaseSensitivePreserveInts(text, &want))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%q is read as %#v, and by kubectl as %#v", content, got, want)
		}
	})
}

func TestOrdinaryDocumentsAreParsedOnce(t *testing.T) {
	for _, content := range []string{goodRealm, goodProcedure + "  timeout: 1m30s\n  concurrency: 4\n  idempotent: true\n"} {
		if _, isPlain := must.Value(firstDocument("d.yaml", []byte(content))).plainObject(); !isPlain {
			t.Errorf("this document needs kubectl's library:\n%s", content)
		}
	}
}
