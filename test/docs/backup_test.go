package docs

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Restored requests keep cert-manager from renewing. Without its API group, a name such as "orders" could exclude a
// kind of the user's.
func TestRestoreExcludesRequestsOfCertManager(t *testing.T) {
	t.Parallel()
	command := regexp.MustCompile(`velero restore create .*--exclude-resources (\S+)`).FindStringSubmatch(read(t, "backup.md"))
	if command == nil {
		t.Fatal("backup.md has no restore that excludes resources")
	}
	for _, kind := range []string{"certificaterequests.cert-manager.io", "orders.acme.cert-manager.io", "challenges.acme.cert-manager.io"} {
		if !slices.Contains(strings.Split(command[1], ","), kind) {
			t.Errorf("the restore does not exclude %s", kind)
		}
	}
}
