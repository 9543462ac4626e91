package share

import (
	"slices"
	"testing"
)

func TestOf(t *testing.T) {
	items := []int{1, 2, 3, 4}
	for percent, want := range map[string]int{"": 4, "1": 1, "25": 1, "26": 2, "99": 4, "100": 4, "300": 4} {
		t.Setenv("TEST_PERCENT", percent)
		if got := Of("items", items); !slices.Equal(got, items[:want]) {
			t.Errorf("TEST_PERCENT=%s: got %v, want %v", percent, got, items[:want])
		}
	}
}

func TestBadPercentPanics(t *testing.T) {
	for _, percent := range []string{"0", "-1", "0.5", "half"} {
		t.Run(percent, func(t *testing.T) {
			t.Setenv("TEST_PERCENT", percent)
			defer func() {
				if recover() == nil {
					t.Error("Percent has accepted the value")
				}
			}()
			Percent()
		})
	}
}
