package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/instances"
)

// Each recipe gives 95 % to the stable pods, by the names that its tool gives them. The canary matches no entry, so it
// has the rest, and the empty label that the query selects.
func TestCanaryRecipesMatchThePodsOfTheirTools(t *testing.T) {
	page := read(t, "releasing.md")
	for heading, pods := range map[string]struct{ stable, canary string }{
		"## Run a canary":                {"billing-primary-6c9b7f5d8-x2k4q", "billing-7d9f8c6b5-m8w7z"},
		"## Canaries with Argo Rollouts": {"billing-6c9b7f5d8-x2k4q", "billing-7d9f8c6b5-m8w7z"},
	} {
		_, section, _ := strings.Cut(page, heading)
		entry := regexp.MustCompile(`instances: (\S+), percent: (\d+)`).FindStringSubmatch(section)
		if entry == nil || entry[2] != "95" || !instances.MatchName(entry[1], pods.stable) || instances.MatchName(entry[1], pods.canary) {
			t.Errorf("%s: the entry %q does not give 95 %% to %s alone", heading, entry, pods.stable)
		}
	}
	selected := regexp.MustCompile(`instances="([^"]*)"`).FindAllStringSubmatch(page, -1)
	if len(selected) != 2 || selected[0][1] != "" || selected[1][1] != "" {
		t.Errorf("the query selects %q, want the group without a name", selected)
	}
}
