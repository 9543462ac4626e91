package fleet_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestDeletedRealmHasNoSeriesAndCanBeDeclaredAgain(t *testing.T) {
	t.Parallel()
	withPreview := routertest.OpenRealm + "---" + strings.ReplaceAll(routertest.OpenRealm, routertest.Realm, "preview")
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		for _, pause := range []time.Duration{time.Second, rememberedFor, time.Second} {
			c.Declare(withPreview)
			client := must.Value(wamptest.Enter(t, c.Dial(0, wamp.JSON), wamptest.Hello("preview", wamp.JSON), nil))
			must.Value(client.Register("app.", prefix, func(m *wamptest.Message) { client.Yield(m) }))
			must.Value(client.Call("app.run"))
			if !strings.Contains(c.Admin(0, "/metrics"), `realm="preview"`) {
				t.Error("the realm has no series")
			}
			c.Declare(routertest.OpenRealm)
			time.Sleep(pause)
			if strings.Contains(c.Admin(0, "/metrics"), `realm="preview"`) {
				t.Errorf("the realm has series %v after it was deleted", pause)
			}
		}
	})
}
