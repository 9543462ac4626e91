package suite

import (
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// virtualClusters maps each *router.Dev that runs in virtual time to its *routertest.Cluster, so that Join can connect to it.
var virtualClusters sync.Map

// DeclaredVirtually is like Declared but runs in virtual time, for tests that would fail on a slow machine. The routers have no real
// sockets, so clients must connect with Join.
func DeclaredVirtually(t *testing.T, content string, test func(t *testing.T, dev *router.Dev, rewrite func(string))) {
	realm := RealmYAML("realm1", Everything)
	routertest.Everywhere(t, routertest.Config{Documents: realm + content}, func(t *testing.T, c *routertest.Cluster) {
		dev := &router.Dev{}
		for i := range c.Size() {
			dev.Routers = append(dev.Routers, c.Router(i))
		}
		virtualClusters.Store(dev, c)
		defer virtualClusters.Delete(dev)
		test(t, dev, func(content string) { c.Declare(realm + content) })
	})
}

// ApartVirtually runs a test in virtual time, on one replica and on three. It passes replica 0 for the caller and each replica in
// turn for the callee.
func ApartVirtually(t *testing.T, test func(t *testing.T, dev *router.Dev, callee, caller int)) {
	DeclaredVirtually(t, "", func(t *testing.T, dev *router.Dev, _ func(string)) {
		for callee := range dev.Routers {
			test(t, dev, callee, 0)
		}
	})
}
