package operations_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestRefusalsOutliveTheirRealm(t *testing.T) {
	t.Parallel()
	one := func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.Registrations = new(int32(1)) }
	routertest.Run(t, routertest.Config{Configure: one}, func(t *testing.T, c *routertest.Cluster) {
		callee := startInstance(t, c, 0, "greedy", "shop.first")
		if _, err := callee.Register("shop.second", nil, nil); err == nil {
			t.Fatal("the second registration was accepted")
		}
		c.Declare(strings.ReplaceAll(routertest.OpenRealm, routertest.Realm, "realm2"))
		for minute := range 4 { // Outlast the two minutes after which the router forgets the realm.
			time.Sleep(time.Minute)
			if got := c.Metrics().Sum("refused_total", `limit="registrations"`); got != 1 {
				t.Errorf("%d min after the deletion, the counter is %v, want 1", minute+1, got)
			}
		}
	})
}

func TestFullRouterIsReportedAfterARealmWasDeleted(t *testing.T) {
	t.Parallel()
	small := func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.Memory = new(resource.MustParse("1Mi")) }
	routertest.Run(t, routertest.Config{Configure: small}, func(t *testing.T, c *routertest.Cluster) {
		fill := func(when string) {
			callee := c.Join(0)
			var err error
			for i := 0; err == nil; i++ {
				_, err = callee.Register(fmt.Sprint(strings.Repeat("a", 4000), i), nil, nil)
			}
			time.Sleep(2 * time.Second)
			if c.Metrics().Sum("problem", "RouterFull") != 1 {
				t.Errorf("%s the deletion, this refusal did not raise the problem RouterFull: %.200v", when, err)
			}
		}
		fill("before")
		c.Declare(strings.ReplaceAll(routertest.OpenRealm, routertest.Realm, "realm2"))
		time.Sleep(3 * time.Minute) // Outlast the two minutes after which the router forgets the realm.
		c.Declare(routertest.OpenRealm)
		fill("after")
	})
}

func TestRefusedOriginsLeaveOtherRefusalsAlone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: routertest.OpenRealm + "  http: {}\n"}, func(t *testing.T, c *routertest.Cluster) {
		silent, err := c.NetDial(t.Context(), "tcp", c.Address(0))
		if err != nil {
			t.Fatal(err)
		}
		_ = silent.Close()
		for path, method := range map[string]string{"/realm1/call/shop.get": http.MethodPost, "/ws": http.MethodGet} {
			request, err := http.NewRequestWithContext(t.Context(), method, "http://"+c.Address(0)+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set("Origin", "https://elsewhere.example")
			if path == "/ws" {
				request.Header.Set("Connection", "Upgrade")
				request.Header.Set("Upgrade", "websocket")
				request.Header.Set("Sec-WebSocket-Version", "13")
				request.Header.Set("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA==")
				request.Header.Set("Sec-WebSocket-Protocol", "wamp.2.json")
			}
			response, err := c.HTTP().Do(request)
			if err != nil {
				t.Fatal(err)
			}
			_ = response.Body.Close()
		}
		time.Sleep(time.Second)
		for reason, want := range map[string]float64{"origin": 2, "other": 1} {
			if got := c.Metrics().Sum("connections_refused_total", reason); got != want {
				t.Errorf("%v refusals have the reason %s, want %v", got, reason, want)
			}
		}
	})
}
