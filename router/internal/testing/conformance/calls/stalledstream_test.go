package calls_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// stalledStream is a stream at router 0 whose caller reads nothing.
type stalledStream struct {
	callee     *wamptest.Client
	invocation *wamptest.Message
}

// joinPinging returns a session at router 0 that has pinged, as those of the client packages have.
func joinPinging(t *testing.T, c *routertest.Cluster, hello map[string]any) *wamptest.Client {
	t.Helper()
	conn := c.Dial(0, wamp.MessagePack)
	callee := must.Value(wamptest.Enter(t, conn, wamptest.HelloWith(routertest.Realm, wamp.MessagePack, hello), nil))
	conn.Liveness().Ping()
	return callee
}

// openStalledStreams registers a procedure of callee, and opens n streams of it, each by a caller at router 1.
func openStalledStreams(t *testing.T, c *routertest.Cluster, callee *wamptest.Client, options map[string]any, n int) []stalledStream {
	t.Helper()
	invocations := suite.NewInbox()
	mustRegister(t, callee, suite.URI, nil, invocations.Put)
	var streams []stalledStream
	for range n {
		c.Join(1).StartOptions(suite.URI, options, func(*wamptest.Message) { <-t.Context().Done() })
		streams = append(streams, stalledStream{callee, invocations.Next(t)})
	}
	return streams
}

var receiveProgress = map[string]any{"receive_progress": true}

// send sends n results of 50 kB.
func (s stalledStream) send(n int) {
	result := make([]byte, 50_000)
	for range n {
		s.callee.YieldOptions(s.invocation, map[string]any{"progress": true}, result)
	}
}

// fill sends enough results that the router holds the callee back, but too few to exceed outboundHard of withSmallLimits.
func (s stalledStream) fill() { s.send(70) }

func publishAcknowledged(callee *wamptest.Client) {
	must.Value(callee.Publish("a.topic", map[string]any{"acknowledge": true}))
}

// A request waits behind a stalled stream for 30 s only if nothing shows that its callee depends on being read.
func TestWaitOfARequestBehindAStalledStream(t *testing.T) {
	autobahn := wamptest.Roles()
	autobahn["subscriber"] = map[string]any{"features": map[string]any{"payload_encryption_cryptobox": true}}
	for name, test := range map[string]struct {
		hello   map[string]any
		prepare func(s stalledStream)
		want    time.Duration
	}{
		"first request": {want: 30 * time.Second},
		"after a request before the first result": {
			prepare: func(s stalledStream) { publishAcknowledged(s.callee) },
			want:    30 * time.Second,
		},
		"after a recent request": {
			prepare: func(s stalledStream) {
				s.send(1)
				publishAcknowledged(s.callee)
			},
		},
		"after an earlier request in the stream": {
			prepare: func(s stalledStream) {
				s.send(1)
				publishAcknowledged(s.callee)
				s.send(1)
				time.Sleep(11 * time.Second)
			},
			want: 3 * time.Second,
		},
		"callee that has asked for a lease": {
			prepare: func(s stalledStream) {
				must.Value(s.callee.Call(wampext.LeaseProcedure, suite.URI))
				must.Value(s.callee.Call(wampext.ReleaseProcedure, suite.URI))
			},
			want: 3 * time.Second,
		},
		"Autobahn for Python, whose pings need an answer": {hello: map[string]any{"roles": autobahn}, want: 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withSmallLimits(t, 1<<30, "invoke: first, failover: {leaseDuration: 1m, unresponsiveAfter: 2s}", func(t *testing.T, c *routertest.Cluster) {
				stream := openStalledStreams(t, c, joinPinging(t, c, test.hello), receiveProgress, 1)[0]
				if test.prepare != nil {
					test.prepare(stream)
				}
				began := time.Now()
				stream.fill()
				publishAcknowledged(stream.callee)
				if took := time.Since(began); took.Truncate(time.Second) != test.want {
					t.Errorf("the publication was acknowledged after %v, want %v", took, test.want)
				}
			})
		})
	}
}

func TestStalledStreamHoldsUpAnotherStreamOnlyBriefly(t *testing.T) {
	withSmallLimits(t, 1<<30, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
		streams := openStalledStreams(t, c, joinPinging(t, c, nil), receiveProgress, 2)
		began := time.Now()
		streams[0].fill()
		streams[1].fill()
		publishAcknowledged(streams[0].callee)
		if took := time.Since(began); took > 4*time.Second {
			t.Errorf("the results of both streams were read after %v, want at most 4 s", took)
		}
	})
}

// A callee's first ping can wait behind its results. Autobahn|JS closes its connection if no pong arrives for 10 s.
func TestCalleeThatHasNotPingedIsHeldBrieflyOnWebSocket(t *testing.T) {
	for scheme, want := range map[string]time.Duration{"ws": 3 * time.Second, "tcp": 30 * time.Second} {
		t.Run(scheme, func(t *testing.T) {
			withSmallLimits(t, 1<<30, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
				conn := c.DialFrom(c.ClientHost("10.0.2.1"), scheme+"://"+c.Address(0), wamp.MessagePack)
				callee := must.Value(wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.MessagePack), nil))
				stream := openStalledStreams(t, c, callee, receiveProgress, 1)[0]
				began := time.Now()
				stream.fill()
				publishAcknowledged(callee)
				if took := time.Since(began); took.Truncate(time.Second) != want {
					t.Errorf("the publication was acknowledged after %v, want %v", took, want)
				}
			})
		})
	}
}

// A callee may exit once it has written its stream. Its kernel then answers a ping or a pong with a reset, and discards the unsent
// results.
func TestHeldCalleeGetsPongsOnlyIfItHasPinged(t *testing.T) {
	for name, test := range map[string]struct {
		pings   bool
		windows int // how many windows the router holds the callee back
		window  time.Duration
	}{"pinged": {true, 5, 4 * time.Second}, "never pinged": {false, 1, 3 * time.Second}} {
		t.Run(name, func(t *testing.T) {
			withSmallLimits(t, 1<<30, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
				host := c.ClientHost("10.0.2.1")
				conn := c.DialFrom(host, "ws://"+c.Address(0)+"/ws", wamp.MessagePack)
				callee := must.Value(wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.MessagePack), nil))
				if test.pings {
					conn.Liveness().Ping()
				}
				stream := openStalledStreams(t, c, callee, receiveProgress, 1)[0]
				mustRegister(t, c.Join(1), suite.URI, nil, nil) // a callee with a standby is pinged when it is quiet
				go stream.fill()
				for range test.windows {
					before := c.Net.Sent(c.IP(0), host.IP())
					time.Sleep(test.window)
					if sent := c.Net.Sent(c.IP(0), host.IP()) - before; (sent > 0) != test.pings {
						t.Fatalf("the router has sent %d bytes to the callee in %v", sent, test.window)
					}
				}
			})
		})
	}
}

func TestCalleeThatIsKilledBehindAStalledStreamIsUnregistered(t *testing.T) {
	withSmallLimits(t, 1<<30, "invoke: single", func(t *testing.T, c *routertest.Cluster) {
		stream := openStalledStreams(t, c, joinPinging(t, c, nil), receiveProgress, 1)[0]
		go stream.fill()
		time.Sleep(5 * time.Second)
		stream.callee.Kill()
		time.Sleep(3 * time.Second)
		if _, err := c.Join(0).Register(suite.URI, nil, func(*wamptest.Message) {}); err != nil {
			t.Errorf("registering in place of the killed callee: %v", err)
		}
	})
}

// The timeout of a stream allows for the time that the router may hold its callee back, but still ends a stream that hangs.
func TestTimeoutOfAStalledStream(t *testing.T) {
	withSmallLimits(t, 1<<30, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
		callee := joinPinging(t, c, nil)
		interrupts := suite.NewInbox()
		callee.On(wamp.Interrupt, interrupts.Put)
		stream := openStalledStreams(t, c, callee, map[string]any{"receive_progress": true, "timeout": 2000}, 1)[0]
		stream.send(45)
		time.Sleep(25 * time.Second)
		wantPending(t, interrupts, 0, "interruptions while the caller may still read on")
		time.Sleep(40 * time.Second)
		wantPending(t, interrupts, 1, "interruptions of a stream without further results")
	})
}
