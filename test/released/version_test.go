package released

import (
	"path/filepath"
	"testing"

	"k8s.io/apimachinery/pkg/util/version"
)

// The chart's version is newer than every release. With a release's version, helm upgrade would install new CRDs but keep that release's
// images.
func TestVersionIsNewerThanEveryRelease(t *testing.T) {
	chart := load(t, filepath.Join(root, "charts/wamp-operator/Chart.yaml")).(map[string]any)
	releases, err := filepath.Glob("testdata/v*")
	if err != nil || len(releases) == 0 {
		t.Fatalf("no releases in testdata: %v", err)
	}
	for _, field := range []string{"version", "appVersion"} {
		now := version.MustParseSemantic(chart[field].(string))
		for _, release := range releases {
			if name := filepath.Base(release); !now.GreaterThan(version.MustParseSemantic(name)) {
				t.Errorf("Chart.yaml has %s %s, which is not newer than the release %s", field, now, name)
			}
		}
	}
}
