package suite

import (
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// virtualClusters has the *routertest.Cluster behind each *router.Dev in virtual time, for join.
var virtualClusters sync.Map

// DeclaredVirtually is declared in virtual time, for tests that a slow machine would fail. Only join
// reaches these routers.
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

// ApartVirtually is apart in virtual time.
func ApartVirtually(t *testing.T, test func(t *testing.T, dev *router.Dev, callee, caller int)) {
	DeclaredVirtually(t, "", func(t *testing.T, dev *router.Dev, _ func(string)) {
		for callee := range dev.Routers {
			test(t, dev, callee, 0)
		}
	})
}
