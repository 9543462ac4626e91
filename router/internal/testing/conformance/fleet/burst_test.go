package fleet_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop/looptest"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// bareDevice is a RawSocket client that starts no goroutines, so that a test can count those of the router.
type bareDevice struct {
	t    *testing.T
	conn net.Conn
}

func joinBare(t *testing.T, address string) bareDevice {
	d := bareDevice{t, must.Value(net.Dial("tcp", address))}
	t.Cleanup(func() { _ = d.conn.Close() })
	_ = d.conn.SetDeadline(time.Now().Add(suite.Patience))
	must.Value(d.conn.Write([]byte{0x7f, 0xf1, 0, 0}))
	must.Value(io.ReadFull(d.conn, make([]byte, 4)))
	d.request(`[1,"realm1",{"roles":{"callee":{},"subscriber":{}}}]`, wamp.Welcome)
	return d
}

func (d bareDevice) request(message string, want wamp.MessageType) {
	d.t.Helper()
	must.Value(d.conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...)))
	head := make([]byte, 4)
	must.Value(io.ReadFull(d.conn, head))
	answer := make([]byte, binary.BigEndian.Uint32(head))
	must.Value(io.ReadFull(d.conn, answer))
	if !strings.HasPrefix(string(answer), fmt.Sprintf("[%d,", want)) {
		d.t.Fatalf("%s was answered with %s, want %v", message, answer, want)
	}
}

func goroutinesCreated() uint64 {
	samples := []metrics.Sample{{Name: "/sched/goroutines-created:goroutines"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64()
}

// REGISTER and SUBSCRIBE start no goroutine, neither to take over the event loop nor to write. The test counts the goroutines
// of the whole process, so it does not run in parallel.
func TestRegisterAndSubscribeStartNoGoroutine(t *testing.T) {
	if !looptest.Enabled() {
		t.Skip("needs the event loop")
	}
	address := suite.Start(t, 1).Routers[0].Address()
	for request, answer := range map[wamp.MessageType]wamp.MessageType{wamp.Register: wamp.Registered, wamp.Subscribe: wamp.Subscribed} {
		const devices = 40
		without := 0
		for i := range devices {
			d := joinBare(t, address)
			before := goroutinesCreated()
			d.request(fmt.Sprintf(`[%d,1,{},"device.d%d"]`, request, i), answer)
			if goroutinesCreated() == before {
				without++
			}
		}
		if without < devices/4 { // The bound is loose, because timers and a busy machine also start goroutines.
			t.Errorf("only %d of %d requests of the type %s started no goroutine", without, devices, request)
		}
	}
}

// During a burst, session records wait for the next batch. Records that count toward a session limit are sent at once, so that
// the limit holds across routers.
func TestLimitsOfSessionsHoldAcrossRoutersDuringABurst(t *testing.T) {
	t.Parallel()
	const rounds = 4 // The periodic batch can send the record by coincidence in at most one round.
	perPrincipal := threeRouters("AllSides", fleetRealm)
	perPrincipal.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.SessionsPerPrincipal = new(int32(1)) }
	perRealm := routertest.Config{Replicas: 3, Documents: fleetRealm + `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: 3, realmLimits: [{realm: realm1, sessions: 3}]}
`}
	for name, config := range map[string]routertest.Config{"of a principal": perPrincipal, "of a realm": perRealm} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, config, func(t *testing.T, c *routertest.Cluster) {
				c.Net.SetDelay(50*time.Microsecond, 0)
				admitAll(c, 1)
				busy := c.Join(0)
				for round := range rounds {
					var answers []<-chan *wamptest.Message
					for i := range 200 {
						answers = append(answers, busy.StartRegister(fmt.Sprintf("burst.r%d.p%d", round, i), nil, ignore))
					}
					for _, answer := range answers {
						must.Value(busy.Await(answer))
					}
					first := must.Value(logIn(t, c, 0, "ann", "asking"))
					time.Sleep(time.Millisecond)
					if _, err := logIn(t, c, 1, "ann", "asking"); err == nil {
						t.Fatal("another router has admitted a session beyond the limit")
					}
					first.Kill()
					time.Sleep(time.Second + 5*time.Millisecond)
				}
			})
		})
	}
}
