package failover_test

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// registerBlocking registers a callee with the policy first that answers with its name. Its first call blocks the client for the
// given duration, during which the client answers no ping.
func registerBlocking(t *testing.T, c *wamptest.Client, name string, block time.Duration) {
	t.Helper()
	if _, err := c.Register(suite.URI, map[string]any{"invoke": "first"}, func(m *wamptest.Message) {
		select {
		case <-time.After(block):
		case <-t.Context().Done():
		}
		block = 0
		c.Yield(m, name)
	}); err != nil {
		t.Fatal(err)
	}
}

func wantAnswerOf(t *testing.T, caller *wamptest.Client, reply <-chan *wamptest.Message, callee string) {
	t.Helper()
	if m, err := caller.Await(reply); err != nil || m.Args[0] != callee {
		t.Fatalf("the answer is %v, %v; want that of %s", m, err, callee)
	}
}

func TestStandbyGetsTheCallOnlyIfTheCalleeBlocksBeyondUnresponsiveAfter(t *testing.T) {
	t.Parallel()
	for block, callee := range map[time.Duration]string{1900 * time.Millisecond: "primary", time.Hour: "standby"} {
		declared := routertest.OpenRealm + routertest.Procedure(suite.URI, "invoke: first, idempotent: true")
		routertest.Everywhere(t, routertest.Config{Documents: declared}, func(t *testing.T, c *routertest.Cluster) {
			registerBlocking(t, c.Join(0), "primary", block)
			registerBlocking(t, c.Join(1), "standby", 0)
			caller := c.Join(2)
			time.Sleep(time.Second)
			c.Declare(routertest.OpenRealm + routertest.Procedure(suite.URI, "invoke: first, idempotent: true, failover: {unresponsiveAfter: 2s}"))
			time.Sleep(3 * time.Second)
			began := time.Now()
			wantAnswerOf(t, caller, caller.StartCall(suite.URI), callee)
			if took := time.Since(began); took > 2500*time.Millisecond {
				t.Errorf("the call took %v, want at most 2.5 s", took)
			}
		})
	}
}

func TestEjectedCalleeGetsNoCallsUntilItAnswersPingsAgain(t *testing.T) {
	t.Parallel()
	declared := routertest.Procedure(suite.URI, "invoke: first, timeout: 500ms, outlierDetection: {consecutiveFailures: 1, baseEjectionTime: 1s}")
	routertest.Everywhere(t, routertest.Config{Documents: routertest.OpenRealm + declared}, func(t *testing.T, c *routertest.Cluster) {
		registerBlocking(t, c.Join(0), "primary", 10*time.Second)
		registerBlocking(t, c.Join(1), "standby", 0)
		caller := c.Join(2)
		if _, err := caller.Call(suite.URI); wamptest.URI(err) != wamp.ErrTimeout {
			t.Fatalf("the first call ended with %v, want %v", err, wamp.ErrTimeout)
		}
		for range 8 {
			time.Sleep(time.Second)
			wantAnswerOf(t, caller, caller.StartCall(suite.URI), "standby")
		}
		time.Sleep(2 * time.Second)
		wantAnswerOf(t, caller, caller.StartCall(suite.URI), "primary")
	})
}

// An idempotent call is delivered at most maxAttempts times. Each callee that gets the call is killed, and the next one registers
// only afterwards. Without maxAttempts, a call whose callees end at once is suspected of crashing them, and is given up sooner.
func TestIdempotentCallIsDeliveredAtMostMaxAttemptsTimes(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, one := range []struct {
		match, failover string
		endsAfter       time.Duration
		want            int32
	}{
		{"exact", "maxAttempts: 1", 0, 1},
		{"exact", "maxAttempts: 3", 0, 3},
		{"prefix", "maxAttempts: 2", 0, 2},
		{"exact", "", 0, 3},
		{"exact", "maxAttempts: 5", 1100 * time.Millisecond, 5},
		{"exact", "", 1100 * time.Millisecond, 16},
	} {
		declared := routertest.Procedure(suite.URI, "invoke: first, hold: 9s, idempotent: true, match: "+one.match+", failover: {"+one.failover+"}")
		routertest.Everywhere(t, routertest.Config{Documents: routertest.OpenRealm + declared}, func(t *testing.T, c *routertest.Cluster) {
			var runs atomic.Int32
			caller := c.Join(0)
			reply := caller.StartCall(suite.URI)
			for i := range int(one.want) + 1 {
				callee := c.Join(i)
				callee.StartRegister(suite.URI, map[string]any{"invoke": "first", "match": one.match}, func(*wamptest.Message) {
					runs.Add(1)
					time.AfterFunc(one.endsAfter, callee.Kill)
				})
				time.Sleep(one.endsAfter + 300*time.Millisecond)
			}
			if _, err := caller.Await(reply); wamptest.URI(err) != wamp.ErrCanceled || runs.Load() != one.want {
				t.Errorf("%+v: the call ran %d times and ended with %v, want %d times and canceled", one, runs.Load(), err, one.want)
			}
		})
	}
}

func TestRawSocketClientIsPingedOnlyIfItIsKnownToAnswerPings(t *testing.T) {
	t.Parallel()
	const ping = "\x01\x00\x00\x00"
	frame := func(message string) string { return "\x00\x00\x00" + string(rune(len(message))) + message }
	unknown := frame(`[1,"realm1",{"roles":{"callee":{}}}]`)
	declared := routertest.OpenRealm + routertest.Procedure(suite.URI, "failover: {unresponsiveAfter: 1s}")
	for opening, pinged := range map[string]bool{
		unknown: false, unknown + ping: true, frame(`[1,"realm1",{"agent":"wamp-operator-go","roles":{"callee":{}}}]`): true,
	} {
		routertest.Run(t, routertest.Config{Documents: declared}, func(t *testing.T, c *routertest.Cluster) {
			nc, err := c.NetDial(t.Context(), "tcp", c.Address(0))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = nc.Close() }()
			_, _ = io.WriteString(nc, "\x7f\xf1\x00\x00"+opening)
			time.Sleep(time.Second)
			_, _ = io.WriteString(nc, frame(`[64,1,{},"`+suite.URI+`"]`))
			_ = nc.SetReadDeadline(time.Now().Add(2 * time.Minute))
			got, err := io.ReadAll(nc)
			if ended := err == nil; ended != pinged || strings.Contains(string(got), ping) != pinged {
				t.Errorf("after %q the router sent %q and reading ended with %v, want a ping and a closed connection: %v", opening, got, err, pinged)
			}
		})
	}
}
