package load

import "testing"

func TestStandbysDoNotMoveCallers(t *testing.T) {
	const callers = "abcabcab"
	for _, callees := range []string{"a", "ab", "abc"} {
		spec := Spec{Callees: len(callees), Spread: []string{"a", "b", "c"}}
		for n, want := range callees + callers {
			if got := spec.spreadAddress(n); got != string(want) {
				t.Errorf("with %d callees, client %d connects to %s, want %c", spec.Callees, n, got, want)
			}
		}
	}
}
