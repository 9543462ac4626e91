package e2e

import "testing"

// Each budget has a unique name, a unit and a description.
func TestBudgetsHaveNames(t *testing.T) {
	seen := map[string]bool{}
	for _, b := range Budgets {
		if b.Name == "" || b.Unit == "" || b.Sentence == "" || seen[b.Name] {
			t.Errorf("the budget %+v has an empty field or a duplicate name", b)
		}
		seen[b.Name] = true
	}
}
