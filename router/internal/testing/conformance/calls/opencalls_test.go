package calls_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestOpenCallsBelowAPrefixAreFoundByTheirURI(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("shop", "invoke: roundrobin")
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		serveInPool(t, c.Join(0), "shop.checkout", func(*wamptest.Message) {})
		c.Join(0).StartCall("shop.checkout")
		c.Join(0).StartCall("shop.refund") // This call waits for a callee.
		time.Sleep(time.Second)
		for text, want := range map[string]int{"": 2, "shop": 2, "checkout": 1, "refund": 1, "search": 0} {
			var got view.OpenCalls
			if err := json.Unmarshal([]byte(c.Admin(0, "/v1/calls?procedure="+text)), &got); err != nil {
				t.Fatal(err)
			}
			if len(got.Calls) != want || got.Omitted != 0 {
				t.Errorf("%q selects %+v, want %d calls", text, got, want)
			}
		}
	})
}
