package printable

import (
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"sigs.k8s.io/yaml"
)

// YAML is yaml.Marshal for a value that may contain any text. That function reads the JSON of the value as YAML, and
// fails at control characters that JSON need not escape.
func YAML(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	escaped := make([]byte, 0, len(text))
	for _, r := range string(text) {
		if unseen(r) && r <= 0xffff { // YAML accepts all others as they are, and no pairs of escapes
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
		} else {
			escaped = utf8.AppendRune(escaped, r)
		}
	}
	return yaml.JSONToYAML(escaped)
}
