package render

import (
	"strings"
	"testing"
)

// The first line of the status names the routers that did not respond, even if the operator has not noticed and Ready is still True.
func TestFirstLineOfStatusNamesRoutersThatDidNotRespond(t *testing.T) {
	for silent, want := range map[string]string{
		"":              "WampCluster shop/demo is Ready: 3 routers act as one dealer.",
		"demo-1":        "WampCluster shop/demo was last reported Ready, but demo-1 did not respond.",
		"demo-0 demo-2": "WampCluster shop/demo was last reported Ready, but demo-0, demo-2 did not respond.",
	} {
		c := healthy()
		c.Errors = map[string]string{}
		for name := range strings.FieldsSeq(silent) {
			delete(c.States, name)
			c.Errors[name] = "timeout"
		}
		status := NewStatus(c, now)
		var out strings.Builder
		if err := status.Write(&out); err != nil {
			t.Fatal(err)
		}
		if got, _, _ := strings.Cut(out.String(), "\n"); got != want {
			t.Errorf("the first line is %q, want %q", got, want)
		}
		if !status.Ready {
			t.Errorf("with silent routers %q, the field ready differs from the condition", silent)
		}
	}
}
