package failover_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// joinWithPacketFilter returns a session on a real socket, and a function that makes the socket drop all incoming segments, or accept them again.
func joinWithPacketFilter(t *testing.T, r *router.Router, scheme string) (c *wamptest.Client, cut func(bool)) {
	t.Helper()
	suite.NeedTCPState(t)
	nc, err := net.Dial("tcp", r.Address())
	if err != nil {
		t.Fatal(err)
	}
	dialer := transport.Dialer{NetDial: func(context.Context, string, string) (net.Conn, error) { return nc, nil }}
	conn, err := dialer.Dial(t.Context(), scheme+"://"+r.Address(), wamp.JSON)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Abort)
	if c, err = wamptest.Enter(t, conn, wamptest.Hello("realm1", wamp.JSON), nil); err != nil {
		t.Fatal(err)
	}
	raw, err := nc.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	return c, func(drop bool) {
		keep := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}
		if !drop {
			keep.K = 1 << 30 // The filter returns how many bytes of a packet to keep, so this value accepts everything.
		}
		_ = raw.Control(func(fd uintptr) {
			err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 1, Filter: &keep})
		})
		if errors.Is(err, unix.EPERM) {
			t.Skip("this kernel allows filters on TCP sockets only with CAP_NET_ADMIN")
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func awaitUnreachable(t *testing.T, dev *router.Dev, want bool) {
	t.Helper()
	for _, r := range dev.Routers {
		suite.Eventually(t, "the expected reachability of the first callee", func() bool {
			return r.Procedure(view.ProcedureKey{Realm: "realm1", URI: suite.URI}).Callees[0].Unreachable == want
		})
	}
}

// Calls go to the standby while the first callee is unreachable, and return to that callee when it recovers. Open calls move only if
// they are idempotent. The standby registers only after the connection has failed.
func TestCallsGoToTheStandbyWhileTheFirstCalleeIsUnreachable(t *testing.T) {
	t.Parallel()
	for _, idempotent := range []string{"true", "false"} {
		t.Run("idempotent "+idempotent, func(t *testing.T) {
			t.Parallel()
			dev := startRoutersWithProcedure(t, "invoke: first, idempotent: "+idempotent)
			primary, cut := joinWithPacketFilter(t, dev.Routers[0], "tcp")
			registerBlocking(t, primary, "primary", 0)
			near, far := suite.Join(t, dev, 0), suite.Join(t, dev, 1)
			cut(true)
			open := map[*wamptest.Client]<-chan *wamptest.Message{near: near.StartCall(suite.URI), far: far.StartCall(suite.URI)}
			awaitUnreachable(t, dev, true)
			registerBlocking(t, suite.Join(t, dev, 1), "standby", 0)
			for caller, reply := range open {
				wantAnswerOf(t, caller, caller.StartCall(suite.URI), "standby")
				if idempotent == "true" {
					wantAnswerOf(t, caller, reply, "standby")
				}
			}
			cut(false)
			awaitUnreachable(t, dev, false)
			for caller, reply := range open {
				wantAnswerOf(t, caller, caller.StartCall(suite.URI), "primary")
				if idempotent == "false" {
					wantAnswerOf(t, caller, reply, "primary")
				}
			}
		})
	}
}

// The host fails while the callee is idle, so the first call afterwards already goes to the standby.
func TestIdleUnreachableCalleeGetsNoCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	dev := startRoutersWithProcedure(t, "invoke: first")
	primary, cut := joinWithPacketFilter(t, dev.Routers[0], "ws")
	registerBlocking(t, primary, "primary", 0)
	registerBlocking(t, suite.Join(t, dev, 1), "standby", 0)
	caller := suite.Join(t, dev, 1)
	cut(true)
	awaitUnreachable(t, dev, true)
	wantAnswerOf(t, caller, caller.StartCall(suite.URI), "standby")
	cut(false)
	awaitUnreachable(t, dev, false)
	wantAnswerOf(t, caller, caller.StartCall(suite.URI), "primary")
}

// An idempotent call moves to the standby if the callee's host fails during the call. No further call reaches that callee, so only
// pings or TCP probes can detect the failure.
func TestIdempotentCallMovesToTheStandbyWhenItsCalleeBecomesUnreachable(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, scheme := range []string{"ws", "tcp"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			dev := startRoutersWithProcedure(t, "invoke: first, idempotent: true, concurrency: 1")
			primary, cut := joinWithPacketFilter(t, dev.Routers[0], scheme)
			invoked := make(chan *wamptest.Message, 2)
			if _, err := primary.Register(suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) { invoked <- m }); err != nil {
				t.Fatal(err)
			}
			registerBlocking(t, suite.Join(t, dev, 1), "standby", 0)
			caller := suite.Join(t, dev, 1)
			running, waiting := caller.StartCall(suite.URI), caller.StartCall(suite.URI)
			wamptest.Receive(t, invoked)
			cut(true)
			wantAnswerOf(t, caller, running, "standby")
			wantAnswerOf(t, caller, waiting, "standby")
		})
	}
}

func TestAnotherCalleeCanRegisterOnceAnIdleUnreachableCalleeIsDropped(t *testing.T) {
	t.Parallel()
	dev := startRoutersWithProcedure(t, "failover: {unreachableAfter: 2s}")
	holder, cut := joinWithPacketFilter(t, dev.Routers[0], "tcp")
	if _, err := holder.Register(suite.URI, nil, func(*wamptest.Message) {}); err != nil {
		t.Fatal(err)
	}
	cut(true)
	suite.Metric(t, dev.Routers[0], `wamp_router_connections_dropped_total{reason="silence"} 1`)
	rival := suite.Join(t, dev, 1)
	suite.Eventually(t, "the registration of the rival", func() bool {
		_, err := rival.Register(suite.URI, nil, func(*wamptest.Message) {})
		return err == nil
	})
}

// The router drops the RawSocket clients of a dead host, although it does not ping them. One client is idle. The other has an event
// in flight, which suspends TCP keep-alive.
func TestRawSocketClientsOfADeadHostAreDropped(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	dev := suite.Start(t, 1, func(c *router.DevConfig) {
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Limits.KeepAlive = &metav1.Duration{Duration: time.Second}
		}
	})
	alive, _ := joinWithPacketFilter(t, dev.Routers[0], "tcp")
	for _, topic := range []string{"com.example.quiet", "wamp.registration.on_create"} {
		c, cut := joinWithPacketFilter(t, dev.Routers[0], "tcp")
		c.Listen(topic, nil)
		cut(true)
	}
	if _, err := alive.Register(suite.URI, nil, func(m *wamptest.Message) { alive.Yield(m) }); err != nil {
		t.Fatal(err)
	}
	suite.Metric(t, dev.Routers[0], `wamp_router_connections_dropped_total{reason="silence"} 2`)
	if _, err := alive.Call(suite.URI); err != nil {
		t.Errorf("the idle client of a live host: unexpected error: %v", err)
	}
}

// startRoutersWithProcedure starts two replicas on real sockets that declare suite.URI with the given fields.
func startRoutersWithProcedure(t *testing.T, fields string) *router.Dev {
	t.Helper()
	path := filepath.Join(t.TempDir(), "documents.yaml")
	if err := os.WriteFile(path, []byte(routertest.OpenRealm+routertest.Procedure(suite.URI, fields)), 0o600); err != nil {
		t.Fatal(err)
	}
	return suite.Start(t, 2, func(c *router.DevConfig) {
		c.Documents = []string{path}
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.KeepAlive = &metav1.Duration{} } // Detection must work without the router's keep-alive.
	})
}
