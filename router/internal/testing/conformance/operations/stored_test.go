package operations_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A router serves the same resources from the snapshot of each release. In that of 0.15.0, the WampService is commented out, and
// the permissions with placeholders are only in annotations: in that for attributes in the realm shop, and in that for authids in the
// realm fleet.
func TestStoredSnapshotIsServed(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"0.15.0", "0.16.0"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			expectStoredSnapshotServed(t, "testdata/snapshot-"+release)
		})
	}
}

func expectStoredSnapshotServed(t *testing.T, folder string) {
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Documents = []string{folder} })
	r := dev.Routers[0]
	for _, test := range []struct{ realm, authID, own, foreign string }{
		{"shop", "ann", "shop.acme.orders", "shop.globex.orders"},
		{"shop", "d1", "device.d1.status", "device.d2.status"},
		{"fleet", "d1", "device.d1.status", "device.d2.status"},
	} {
		c, err := wamptest.LogIn(t, suite.Dial(t, r, wamp.JSON), test.realm, wamptest.WithTicket(test.authID, "ticket-of-"+test.authID))
		must.Succeed(t, err)
		if _, err := c.Publish(test.own, nil); err != nil {
			t.Errorf("%s in %s publishes to %s: %v", test.authID, test.realm, test.own, err)
		}
		if _, err := c.Publish(test.foreign, nil); wamptest.URI(err) != wamp.ErrNotAuthorized {
			t.Errorf("%s in %s publishes to %s: got %v, want %s", test.authID, test.realm, test.foreign, err, wamp.ErrNotAuthorized)
		}
	}

	// Without the WampService, the second callee would be refused.
	var backend *wamptest.Client
	for _, name := range []string{"first", "last"} {
		callee, err := wamptest.Enter(t, suite.Dial(t, r, wamp.JSON), wamptest.HelloWith("shop", wamp.JSON, nil), nil)
		must.Succeed(t, err)
		_, err = callee.Register("orders.get", nil, func(m *wamptest.Message) { callee.Yield(m, name) })
		must.Succeed(t, err)
		backend = callee
	}
	suite.Eventually(t, "the last callee gets the calls", func() bool {
		result, err := backend.Call("orders.get")
		return err == nil && result.Args[0] == "last"
	})
}
