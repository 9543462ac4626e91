package operations_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// documentsOfCluster writes an open realm and a WampCluster with the given spec, and returns the file's path. An empty spec
// leaves the WampCluster out.
func documentsOfCluster(t *testing.T, spec string) string {
	t.Helper()
	documents := routertest.OpenRealm
	if spec != "" {
		documents += "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: test}, spec: " + spec + "}\n"
	}
	path := filepath.Join(t.TempDir(), "wamp.yaml")
	must.Succeed(t, os.WriteFile(path, []byte(documents), 0o600))
	return path
}

// memberConfig returns the configuration of a router that belongs to a cluster, and has no peers file.
func memberConfig(t *testing.T, documents string) router.Config {
	t.Helper()
	return router.Config{Logger: suite.Logger(), Configuration: &v1alpha1.RouterConfiguration{
		Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"}, Documents: []string{documents},
		Cluster: &v1alpha1.RouterClusterConfiguration{
			Name: wamptest.Cluster(t), Replica: "a", Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1",
		},
	}}
}

func startRouter(t *testing.T, cfg router.Config) *router.Router {
	t.Helper()
	r, err := router.Start(cfg)
	must.Succeed(t, err)
	t.Cleanup(r.Close)
	return r
}

func TestClusterWithoutASizeRefusesToStart(t *testing.T) {
	t.Parallel()
	r, err := router.Start(memberConfig(t, documentsOfCluster(t, "")))
	if err == nil {
		r.Close()
	}
	if !errors.Is(err, config.ErrNoClusterSize) {
		t.Errorf("Start() returned the error %v, want %v", err, config.ErrNoClusterSize)
	}
}

func TestWampClusterGivesTheNumberOfRoutersToWaitFor(t *testing.T) {
	t.Parallel()
	r := startRouter(t, memberConfig(t, documentsOfCluster(t, "{replicas: 3}")))
	suite.Eventually(t, "the router waits for the others", func() bool { return strings.Contains(r.State().Waiting, "1 of 3 have started") })
}

func TestEditOfThePeersFileChangesTheMajority(t *testing.T) {
	t.Parallel()
	cfg := memberConfig(t, documentsOfCluster(t, ""))
	cfg.PeersFile = routertest.WritePeers(t, 1)
	r := startRouter(t, cfg)
	suite.Eventually(t, "the only router is ready", func() bool { return r.State().Ready })

	must.Succeed(t, os.Rename(routertest.WritePeers(t, 2), cfg.PeersFile))
	suite.Eventually(t, "one of two routers serves, and warns of that", func() bool {
		state := r.State()
		return state.Ready && strings.Contains(state.Documents.Warnings, "both sides of a split keep serving")
	})

	must.Succeed(t, os.Rename(routertest.WritePeers(t, 3), cfg.PeersFile))
	suite.Eventually(t, "one of three routers is a minority", func() bool { return r.State().Minority })

	must.Succeed(t, os.Rename(routertest.WritePeers(t, 2), cfg.PeersFile))
	suite.Eventually(t, "scaling down keeps Majority", func() bool {
		state := r.State()
		return state.Minority && strings.Contains(state.Documents.Warnings, "keeps Majority")
	})
}

func TestLoneRouterIgnoresTheReplicasOfTheWampCluster(t *testing.T) {
	t.Parallel()
	documents := documentsOfCluster(t, "{replicas: 3, partitionPolicy: Majority}")
	cfg := memberConfig(t, documents)
	cfg.Configuration.Cluster = nil
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Documents = []string{documents} })
	dev = &router.Dev{Routers: []*router.Router{dev.Routers[0], startRouter(t, cfg)}}
	for i, r := range dev.Routers {
		suite.Eventually(t, "the router is ready", func() bool { return r.State().Ready })
		if _, err := suite.Join(t, dev, i).Register("com.example.alone", nil, nil); err != nil {
			t.Errorf("registering at router %d: %v", i, err)
		}
	}
}
