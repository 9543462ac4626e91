package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The manual's restore excludes cert-manager's requests, because restored requests block renewal. Each name includes its API group,
// because a bare name such as "orders" could exclude one of the user's kinds.
func TestRestoreExcludesRequestsOfCertManager(t *testing.T) {
	t.Parallel()
	command := regexp.MustCompile(`velero restore create .*--exclude-resources (\S+)`).FindStringSubmatch(read(t, "install.md"))
	if command == nil {
		t.Fatal("install.md has no restore that excludes resources")
	}
	for _, kind := range []string{"certificaterequests.cert-manager.io", "orders.acme.cert-manager.io", "challenges.acme.cert-manager.io"} {
		if !slices.Contains(strings.Split(command[1], ","), kind) {
			t.Errorf("the restore does not exclude %s", kind)
		}
	}
}
