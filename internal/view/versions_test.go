package view

import (
	"cmp"
	"testing"
)

func TestCompare(t *testing.T) {
	ordered := []string{"", "?", "dev", "v0.9.0", "v0.10.0-rc.2", "v0.10.0-rc.10", "0.10.0", "v0.10.0", "v0.10.1", "v1.0.0"}
	for i, a := range ordered {
		for j, b := range ordered {
			if got, want := CompareVersions(a, b), cmp.Compare(i, j); got != want {
				t.Errorf("Compare(%q, %q) = %d, want %d", a, b, got, want)
			}
		}
	}
}
