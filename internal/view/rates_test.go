package view

import "testing"

func TestTallySinceARestartedCounter(t *testing.T) {
	before := Tally{Calls: 100, Errors: 10}
	for name, test := range map[string]struct{ now, want Tally }{
		"no calls":                     {before, Tally{}},
		"further calls":                {Tally{Calls: 130, Errors: 12}, Tally{Calls: 30, Errors: 2}},
		"a restart":                    {Tally{Calls: 7, Errors: 3}, Tally{Calls: 7, Errors: 3}},
		"a restart that has caught up": {Tally{Calls: 130, Errors: 3}, Tally{Calls: 30}},
	} {
		if got := test.now.Since(before); got != test.want {
			t.Errorf("%s: Since = %+v, want %+v", name, got, test.want)
		}
	}
}
