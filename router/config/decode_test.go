package config

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	kubeyaml "sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// A value that kubectl would not send as it is written is an error with its line, also in a later document of a file.
func TestValuesThatKubectlReadsDifferently(t *testing.T) {
	const principal = "  principals:\n  - {authid: ann, role: guest, cryptosign: {publicKeys: []}}\n  - authid: "
	labels := func(entries string) string {
		return strings.Replace(goodRealm, "  name: realm1\n", "  name: realm1\n  labels: {"+entries+"}\n", 1)
	}
	secret := func(value string) string { return strings.Replace(goodSecret, `"swordfish\n"`, value, 1) }
	for content, want := range map[string]string{
		goodRealm + principal + "no\n":                        `d.yaml:30: spec.principals[1].authid: "no" is not a text: write it in quotes, "no"`,
		goodRealm + principal + "007\n":                       `d.yaml:30: spec.principals[1].authid: "007" is not a text: write it in quotes, "007"`,
		labels("a.b/c: On"):                                   `d.yaml:16: metadata.labels.a.b/c: "On" is not a text: write it in quotes, "On"`,
		labels("n: a"):                                        `d.yaml:16: metadata.labels.n: this name is not a text: write it in quotes, "n"`,
		labels("1.10: a"):                                     `d.yaml:16: metadata.labels.1.10: this name is not a text: write it in quotes, "1.10"`,
		goodProcedure + "  concurrency: 1.5\n":                `d.yaml:22: spec.concurrency: "1.5" is not a whole number`,
		labels("a: {{ b }}"):                                  "d.yaml:16: metadata.labels.a: the name of a field must be a plain word",
		secret("{{ hush }}"):                                  "d.yaml:17: stringData.bob: this must be a text: write it in quotes",
		secret("yes"):                                         "d.yaml:17: stringData.bob: this must be a text: write it in quotes",
		secret("!hush "):                                      "d.yaml:17: stringData.bob: this must be a text: write it in quotes",
		secret("!!binary /w=="):                               "d.yaml:17: stringData.bob: this must be a text: write it in quotes",
		secret(".inf"):                                        "d.yaml:12: the document that begins here cannot be read: unsupported value",
		goodSecret + "stringData: {eve: hush}\n":              "d.yaml:18: stringData: this field is already written in line 17",
		goodRealm + "...\nkind: WampRealm\n":                  "this is not YAML",
		`{"kind": "Secret", "stringData": {"a": "\ud83d"}}`:   "d.yaml:12: this is not YAML",
		"{\"kind\": \"List\",\n\"items\": [], \"items\": []}": "d.yaml:12: a List needs one field items",
	} {
		_, err := ParseDocuments("d.yaml", []byte(strings.ReplaceAll(goodProcedure, "add", "sub")+"---\n"+content))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s\ngot  %v\nwant %s", content, err, want)
		}
	}
	docs, err := ParseDocuments("d.yaml", []byte(labels(`"no": 'on', 12: a`)+"---\n"+goodProcedure+"  idempotent: yes\n  concurrency: 2.0\n"))
	must.Succeed(t, err)
	spec := docs.Procedures[0].Spec
	if got := fmt.Sprint(docs.Realms[0].Labels, *spec.Idempotent, *spec.Concurrency); got != "map[12:a no:on] true 2" {
		t.Errorf("labels, idempotent and concurrency are %s, want map[12:a no:on] true 2", got)
	}
}

func TestEachInvalidFieldOfADocumentIsNamed(t *testing.T) {
	_, err := LoadRouter(write(t, t.TempDir(), "r.yaml", header+"listen: [a]\nlimits: {keepAlive: 1, conections: 1}\ndocuments:\n- a\n- off\n"))
	for _, want := range []string{"r.yaml:3: listen", "r.yaml:4: limits.keepAlive", "r.yaml:4: limits.conections", "r.yaml:7: documents[1]"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// The operator's YAML library writes no line feed after a text that ends with another of YAML's line breaks.
func TestSeparatorAfterAnotherLineBreak(t *testing.T) {
	const secret = "---\napiVersion: v1\nkind: Secret\nmetadata: {name: %s}\nstringData:\n  key: |\n    a\n    ---\u2028"
	docs, err := ParseDocuments("d.yaml", fmt.Appendf(nil, secret+secret, "one", "two"))
	must.Succeed(t, err)
	for _, name := range []string{"one", "two"} {
		if data, _ := docs.Secret("", name); string(data["key"]) != "a\n---\u2028" {
			t.Errorf("the Secret %s has %q, want the text as written", name, data)
		}
	}
}

// The operator writes a snapshot with kubectl's library, and only with texts that both YAML parsers read back.
func TestTextsOfASnapshotAreReadAsWritten(t *testing.T) {
	parts := []string{
		"no", "007", "1e3", "<<", "\u2028", "\u2029", "\u0085", "😀", "18446744073709551616", "\n", "\r", "---", "...", "%YAML 1.1", "\ufeff",
		" ", "\t", "#", "2024-01-01", "0o17", "~", "{", "'", `"`, strings.Repeat("long line ", 30),
	}
	random := rand.New(rand.NewPCG(1, 0))
	for range 1000 {
		var text string
		for range 1 + random.IntN(4) {
			text += parts[random.IntN(len(parts))]
		}
		want := map[string]string{"z": text}
		if random.IntN(2) == 0 {
			want[text] = "a"
		}
		// This is the check of the operator of 0.15.0.
		var read map[string]any
		written, err := kubeyaml.Marshal(want)
		if err != nil || yaml.Unmarshal(written, &read) != nil || fmt.Sprintf("%q", read) != fmt.Sprintf("%q", want) {
			continue
		}
		documents := 0
		for doc, problem := range documentsIn("d.yaml", fmt.Appendf(nil, "---\n%s---\n%[1]s", written)) {
			var got map[string]string
			if problem != nil || doc.decode(&got, nil) != nil || !maps.Equal(got, want) {
				t.Errorf("%q is read as %q with the problem %v, want %q", written, got, problem, want)
			}
			documents++
		}
		if documents != 2 {
			t.Errorf("%q twice is read as %d documents", written, documents)
		}
	}
}
