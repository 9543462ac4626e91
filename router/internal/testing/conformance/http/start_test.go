package http_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// delayedDocumentsHost is a router host that delivers the documents only when the test calls apply.
type delayedDocumentsHost struct {
	*memnet.Host
	apply func(*config.Documents, error)
}

func (d *delayedDocumentsHost) WatchDocuments(apply func(*config.Documents, error)) { d.apply = apply }

func (*delayedDocumentsHost) Throttled() bool { return false }

func (*delayedDocumentsHost) WatchKeys(func([][]byte, error)) {}

func (*delayedDocumentsHost) WatchPeers(func(*v1alpha1.RouterPeers, error)) {}

func TestRequestWaitsForTheFirstDocuments(t *testing.T) {
	t.Parallel()
	documents, err := config.ParseDocuments("test.yaml", []byte(openHTTPRealm))
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		path    string
		reading time.Duration
		want    int
	}{
		{"realm1/publish/news", 3 * time.Second, http.StatusOK},
		{"unknown/publish/news", 3 * time.Second, http.StatusNotFound},
		{"realm1/publish/news", time.Minute, http.StatusServiceUnavailable},
		{"ws", time.Minute, http.StatusMethodNotAllowed},
	} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			disk := &delayedDocumentsHost{Host: c.ClientHost("10.0.2.1")}
			configuration := &v1alpha1.RouterConfiguration{
				Listen: ":8080", Admin: v1alpha1.RouterAdmin{Listen: ":9090"}, EventLoop: v1alpha1.EventLoopDisabled,
			}
			r, err := router.Start(router.Config{Configuration: configuration, Fabric: disk, Logger: suite.Logger()})
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			defer time.AfterFunc(test.reading, func() { disk.apply(documents, nil) }).Stop()
			web := &suite.Web{T: t, Client: *c.HTTP(), Base: "http://10.0.2.1:8080/"}
			if reply := web.Post(test.path, "[]"); reply.Status != test.want {
				t.Errorf("%+v: the request got %d %s, want %v", test, reply.Status, reply.Text, test.want)
			}
		})
	}
}
