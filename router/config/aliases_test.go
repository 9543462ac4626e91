package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestAliasesOfALongText(t *testing.T) {
	const secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: s%d}, stringData: {k: %s}}\n"
	anchor := "&a " + strings.Repeat("x", 1<<16)
	secrets := func(n int) string {
		var content []byte
		for i := range n {
			content = fmt.Appendf(content, secret, i, anchor+", a: *a, b: *a, c: *a")
		}
		return string(content)
	}
	laughs := "kind: List\nl0: &l0 []\n"
	for i := range 40 {
		laughs += fmt.Sprintf("l%d: &l%[1]d [*l%d, *l%[2]d]\n", i+1, i)
	}
	for name, c := range map[string]struct {
		content string
		refused bool
	}{
		"in a list":         {goodRealm + "  procedureNamespaces: [" + anchor + strings.Repeat(", *a", 60) + "]", true},
		"in many documents": {secrets(100), true},
		"of empty lists":    {laughs, true},
		"in a few":          {secrets(10), false},
	} {
		_, err := ParseDocuments("d.yaml", []byte(c.content))
		if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "write fewer aliases") {
			t.Errorf("%s: ParseDocuments() = %.200v", name, err)
		}
	}
}
