package terminal

import (
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"sigs.k8s.io/yaml"
)

// YAML is like yaml.Marshal, but accepts strings with any characters. yaml.Marshal parses the value's JSON as YAML, and
// fails on the control characters that JSON leaves unescaped.
func YAML(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	escaped := make([]byte, 0, len(text))
	for _, r := range string(text) {
		// YAML accepts characters above U+FFFF unescaped, and rejects escaped surrogate pairs.
		if needsEscape(r) && r <= 0xffff {
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
		} else {
			escaped = utf8.AppendRune(escaped, r)
		}
	}
	return yaml.JSONToYAML(escaped)
}
