package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
)

// The Flagger recipe sends 95 % of the calls to the stable pods, by the names that Flagger gives them. The canary matches no entry, so
// it gets the rest, and has the empty label that the query selects. The Argo Rollouts recipe sets no fixed share, because Argo Rollouts
// scales the stable pods down.
func TestCanaryRecipesMatchThePodsOfTheirTools(t *testing.T) {
	page := read(t, "releasing.md")
	share := regexp.MustCompile(`instances: (\S+), percent: (\d+)`)
	_, section, _ := strings.Cut(page, "## Canaries with Flagger")
	entry := share.FindStringSubmatch(section)
	const stable, canary = "billing-primary-6c9b7f5d8-x2k4q", "billing-7d9f8c6b5-m8w7z"
	if entry == nil || entry[2] != "95" || !succession.MatchName(entry[1], stable) || succession.MatchName(entry[1], canary) {
		t.Errorf("the entry %q does not give 95 %% to %s alone", entry, stable)
	}
	_, section, found := strings.Cut(page, "## Canaries with Argo Rollouts")
	section, _, _ = strings.Cut(section, "\n## ")
	if !found || share.MatchString(section) {
		t.Errorf("the recipe for Argo Rollouts is missing, or has a fixed share:\n%s", section)
	}
	selected := regexp.MustCompile(`instances="([^"]*)"`).FindAllStringSubmatch(page, -1)
	if len(selected) != 2 || selected[0][1] != "" || selected[1][1] != "" {
		t.Errorf("the query selects %q, want the group without a name", selected)
	}
}
