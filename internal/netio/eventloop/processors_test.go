package eventloop

import "testing"

func TestAssignedProcessors(t *testing.T) {
	for name, c := range map[string]struct {
		usable, ofNode int
		setting        string
		want           int
	}{
		"default pod on a large node": {64, 64, "", 0},
		"CPU limit":                   {8, 64, "", 8},
		"GOMAXPROCS of the node":      {16, 16, "16", 16},
	} {
		if got := assigned(c.usable, c.ofNode, c.setting); got != c.want {
			t.Errorf("%s: %d processors, want %d", name, got, c.want)
		}
	}
}
