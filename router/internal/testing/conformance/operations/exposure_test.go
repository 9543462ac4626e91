package operations_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestClusterWithoutAKeyRefusesToStart(t *testing.T) {
	t.Parallel()
	cfg := memberConfig(t, documentsOfCluster(t, "{replicas: 1}"))
	cfg.Configuration.Cluster.Links = ":0"
	r, err := router.Start(cfg)
	if err == nil {
		r.Close()
	}
	if err == nil || !strings.Contains(err.Error(), "cluster.keyFile") {
		t.Errorf("Start() returned the error %v, want one that names cluster.keyFile", err)
	}
}

func TestAdminPortWithoutATokenShowsOtherHostsNoState(t *testing.T) {
	t.Parallel()
	cfg := routertest.Config{Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Admin.TokenFile = "" }}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		for path, want := range map[string]int{
			"/readyz": http.StatusOK, "/metrics": http.StatusOK, "/v1/state": http.StatusUnauthorized, "/v1/declarations": http.StatusUnauthorized,
		} {
			response, err := c.HTTP().Do(c.AdminRequest(0, path))
			must.Succeed(t, err)
			must.Succeed(t, response.Body.Close())
			if response.StatusCode != want {
				t.Errorf("status of %s = %d, want %d", path, response.StatusCode, want)
			}
		}
	})
}

func TestEditThatDemandsTLSIsNotServedWithout(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		before := c.Router(0).State().Documents.Hash
		c.Declare(routertest.OpenRealm + "---\n{apiVersion: wamp-operator.io/v1alpha1, kind: WampCluster, metadata: {name: test}, spec: {replicas: 1, listener: {tls: {secretName: tls}}}}")
		if got := c.Router(0).State().Documents; got.Hash != before || !strings.Contains(got.Error, "has spec.listener.tls") {
			t.Errorf("documents = %+v, want the earlier ones and an error about spec.listener.tls", got)
		}
	})
}
