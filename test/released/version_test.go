package released

import (
	"path/filepath"
	"testing"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/wamp-operator/wamp-operator/test/released/previous"
)

// The chart's version is newer than the previous release. With that release's version, helm upgrade would install new CRDs but keep
// the release's images.
func TestVersionIsNewerThanThePreviousRelease(t *testing.T) {
	chart := load(t, filepath.Join(root, "charts/wamp-operator/Chart.yaml")).(map[string]any)
	for _, field := range []string{"version", "appVersion"} {
		now := version.MustParseSemantic(chart[field].(string))
		if !now.GreaterThan(version.MustParseSemantic(previous.Tag)) {
			t.Errorf("Chart.yaml has %s %s, which is not newer than the release %s", field, now, previous.Tag)
		}
	}
}
