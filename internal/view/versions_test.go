package view

import (
	"cmp"
	"testing"
)

func TestCompare(t *testing.T) {
	ordered := []string{"", "?", "dev", "v1.9.0", "v1.10.0-rc.2", "v1.10.0-rc.10", "1.10.0", "v1.10.0", "v1.10.1", "v2.0.0"}
	for i, a := range ordered {
		for j, b := range ordered {
			if got, want := CompareVersions(a, b), cmp.Compare(i, j); got != want {
				t.Errorf("Compare(%q, %q) = %d, want %d", a, b, got, want)
			}
		}
	}
}
