package router_test

import (
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/routertest"
)

// virtualClusters has the *routertest.Cluster behind each *router.Dev in virtual time, for join.
var virtualClusters sync.Map

// declaredVirtually is declared in virtual time, for tests that a slow machine would fail. Only join
// reaches these routers.
func declaredVirtually(t *testing.T, content string, test func(t *testing.T, dev *router.Dev, rewrite func(string))) {
	realm := realmYAML("realm1", everything)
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

// apartVirtually is apart in virtual time.
func apartVirtually(t *testing.T, test func(t *testing.T, dev *router.Dev, callee, caller int)) {
	declaredVirtually(t, "", func(t *testing.T, dev *router.Dev, _ func(string)) {
		for callee := range dev.Routers {
			test(t, dev, callee, 0)
		}
	})
}
