package terminal

import (
	"testing"

	"sigs.k8s.io/yaml"
)

func TestYAMLKeepsAnyText(t *testing.T) {
	for _, text := range []string{"a\x01b", "a\x1b[2J", "a\x7fb", "a\u0085b", "a\u009bb", "\ufeffa", "a\uffff", "a\u2028b", "a\U000e0001", "ä😀"} {
		out, err := YAML(map[string]string{"authid": text})
		var read map[string]string
		if err == nil {
			err = yaml.Unmarshal(out, &read)
		}
		if err != nil || read["authid"] != text {
			t.Errorf("%q is written as %q, which does not decode to the same text (error: %v)", text, out, err)
		}
	}
}
