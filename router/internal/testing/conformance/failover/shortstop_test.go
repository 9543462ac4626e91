package failover_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestStoppingRouterFinishesOpenCallsWithAShortDrainTimeout(t *testing.T) {
	t.Parallel()
	for timeout, call := range map[time.Duration]time.Duration{
		500 * time.Millisecond:  200 * time.Millisecond,
		time.Second:             450 * time.Millisecond,
		1500 * time.Millisecond: 700 * time.Millisecond,
		5 * time.Second:         3900 * time.Millisecond,
	} {
		configure := func(_ int, c *v1alpha1.RouterConfiguration) { c.DrainTimeout = &metav1.Duration{Duration: timeout} }
		routertest.Run(t, routertest.Config{Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
			callee := c.Join(0)
			_, err := callee.Register("app.work", nil, func(m *wamptest.Message) {
				c.Drain(0)
				time.AfterFunc(call, func() { callee.Yield(m) })
			})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Join(0).Call("app.work"); err != nil {
				t.Errorf("with a drainTimeout of %v, a call of %v failed: %v", timeout, call, err)
			}
		})
	}
}

func TestConnectionThatSendsNoRequestDoesNotDelayTheRoutersShutdown(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		r := c.Router(0)
		for _, address := range []string{r.AdminAddress(), r.Address()} {
			conn, err := c.NetDial(t.Context(), "tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
		}
		time.Sleep(100 * time.Millisecond)
		began := time.Now()
		r.Close()
		if took := time.Since(began); took > time.Second {
			t.Errorf("Close took %v, want at most 1 s", took)
		}
	})
}
