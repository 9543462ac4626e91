package operations_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// A replica whose peers file lists other replicas waits for them and reports that, until the file lists no others.
func TestReplicaWaitsForTheOthers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := config.PeersFile(filepath.Join(dir, "router.yaml"))
	tell := func(replicas string) {
		next := filepath.Join(dir, "next")
		content := "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterPeers\nreplicas: " + replicas + "\n"
		if err := os.WriteFile(next, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(next, file); err != nil {
			t.Fatal(err)
		}
	}
	tell("3")
	r, err := router.Start(router.Config{
		Logger: slog.New(slog.DiscardHandler), Version: "test", PeersFile: file,
		Configuration: &v1alpha1.RouterConfiguration{
			Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"},
			Cluster: &v1alpha1.RouterClusterConfiguration{
				Name: wamptest.Cluster(t), Replica: "a", Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1",
			},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	suite.Eventually(t, "the state names what the replica waits for", func() bool { return strings.Contains(r.State().Waiting, "1 of 3 have started") })
	if missing := strings.Join(r.Missing(), "\n"); r.State().Ready || !strings.Contains(missing, "1 of 3 have started") {
		t.Errorf("the replica has Ready = %v and lacks %q, want not ready with \"1 of 3 have started\"", r.State().Ready, missing)
	}
	tell("1")
	suite.Eventually(t, "readiness", func() bool { return r.State().Ready })
	if s := r.State(); s.Waiting != "" || s.Lookup != nil {
		t.Errorf("the ready replica has Waiting = %q and Lookup = %+v, want both empty", s.Waiting, s.Lookup)
	}
}
