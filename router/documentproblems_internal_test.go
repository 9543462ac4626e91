package router

import "testing"

func TestOneRouterLogsAProblemOfEachEdit(t *testing.T) {
	problems := &sharedProblems{foundBy: map[string]map[string]bool{}}
	for _, step := range []struct {
		what, router, problem string
		logged                bool
	}{
		{"the first edit", "a", "one", true},
		{"the second edit", "a", "two", true},
		{"a slow router finds the first edit", "b", "one", false},
		{"a slow router finds the second edit", "b", "two", false},
		{"the third edit repeats the first", "b", "one", true},
		{"another router finds the third edit", "a", "one", false},
		{"the fourth edit, while the other router is down", "a", "three", true},
	} {
		if got := problems.isFirst(step.router, step.problem); got != step.logged {
			t.Errorf("%s: logged is %t, want %t", step.what, got, step.logged)
		}
	}
}
