package succession

import "testing"

func TestMatch(t *testing.T) {
	for _, test := range []struct {
		pattern, instance, authID string
		want                      bool
	}{
		{"billing-0", "billing-0", "app", true},
		{"billing-0", "billing-01", "app", false},
		{"billing-east-*", "billing-east-7d9f8", "app", true},
		{"billing-east-*", "billing-west-7d9f8", "app", false},
		{"*-canary-*", "billing-canary-1", "app", true},
		{"*-0", "billing-0-1", "app", false},
		{"a*a", "a", "app", false},
		{"a*b*b", "ab", "app", false},
		{"a**b", "ab", "app", true},
		{"billing.[0]", "billing-0", "app", false},
		{"billing-*@app", "billing-0", "app", true},
		{"billing-*@app", "billing-0", "other", false},
		{"billing-0@*", "billing-0", "app", false},
		{"billing-0@joe@example.com", "billing-0", "joe@example.com", true},
		{"*@app", "", "app", true},
		{"billing-*", "", "app", false},
	} {
		got := MatchInstance(test.pattern, test.instance, test.authID)
		if got != test.want {
			t.Errorf("Match(%q, %q, %q) = %v, want %v", test.pattern, test.instance, test.authID, got, test.want)
		}
	}
}
