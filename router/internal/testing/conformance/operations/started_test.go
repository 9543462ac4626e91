package operations_test

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

// A starting router reports what its administrator must know: that no realm is served yet, and which port is already in use.
func TestWhatARouterTellsWhenItStarts(t *testing.T) {
	t.Parallel()
	const nobody = "no realm is served until they are corrected"
	folder := t.TempDir()
	for _, c := range []struct {
		document string
		nobody   bool
	}{
		{suite.RealmYAML("realm1", suite.Everything), false},
		{"kind: Nothing\n", true},
	} {
		(&suite.Served{T: t, Path: filepath.Join(folder, "docs.yaml")}).Write(c.document)
		var log logbuffer.Buffer
		r, err := router.Start(router.Config{
			Configuration: &v1alpha1.RouterConfiguration{
				Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"}, Documents: []string{folder},
			},
			Version: "test", Logger: slog.New(slog.NewTextHandler(&log, nil)),
		})
		if err != nil {
			t.Fatal(err)
		}
		suite.Eventually(t, "the router reads the documents", func() bool {
			d := r.State().Documents
			return d.Hash != "" || d.Error != ""
		})
		if said := log.String(); strings.Contains(said, nobody) != c.nobody {
			t.Errorf("%+v: the log does not have exactly the row's warnings: %s", c, said)
		}
		_, err = router.Start(router.Config{
			Configuration: &v1alpha1.RouterConfiguration{Listen: r.Address(), Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"}},
			Version:       "test", Logger: suite.Logger(),
		})
		if err == nil || !strings.Contains(err.Error(), "listening for clients (listen): ") {
			t.Errorf("starting on a port in use: got error %v, want one that names the setting listen", err)
		}
		r.Close()
	}
}
