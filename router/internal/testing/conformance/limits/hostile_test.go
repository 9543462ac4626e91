package limits_test

import (
	"fmt"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Each kind of malformed input ends its own connection with the matching error. Other connections are not affected.
func TestNonsenseEndsItsOwnConnection(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	good := suite.Join(t, dev, 0)
	if _, err := good.Register(suite.URI, nil, func(m *wamptest.Message) { good.Yield(m, "still here") }); err != nil {
		t.Fatal(err)
	}
	call := "\x95\x30\x01\x80\xa5com.x"
	deep := 50_000
	for _, c := range []struct{ name, send, says string }{
		{"RawSocket frame shorter than its length", suite.Hello + "\x00\xff\xff\xff\x94", "\x93\x02"}, // The router sends only WELCOME.
		{"RawSocket frame of an unknown type", suite.Hello + "\x05\x00\x00\x00", wamp.ErrProtocolViolation},
		{"WebSocket length of 63 bits", suite.UpgradeToJSON + "\x81\xff\x7f\xff\xff\xff\xff\xff\xff\xff\x00\x00\x00\x00", "\x03\xf1"},
		{"WebSocket length of 64 bits", suite.UpgradeToJSON + "\x81\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00\x00\x00", wamp.ErrProtocolViolation},
		{"WebSocket without a mask", suite.UpgradeToJSON + "\x81\x02[]", "\x03\xea"},
		{"WebSocket text that is no UTF-8", suite.UpgradeToJSON + "\x81\x83\x00\x00\x00\x00\xff\xfe\xfd", wamp.ErrProtocolViolation},
		{"MessagePack string of 4 GiB", suite.Hello + suite.RawFrame(call+"\x91\xdb\xff\xff\xff\xff"), wamp.ErrProtocolViolation},
		{"MessagePack array of 4 Gi", suite.Hello + suite.RawFrame(call+"\xdd\xff\xff\xff\xff"), wamp.ErrProtocolViolation},
		{"MessagePack map of 4 Gi", suite.Hello + suite.RawFrame("\x94\x30\x01\xdf\xff\xff\xff\xff"), wamp.ErrProtocolViolation},
		{"MessagePack nested deeply", suite.Hello + suite.RawFrame("\x94\x30\x01\x81\xa1x"+strings.Repeat("\x91", deep)+"\x01"), wamp.ErrProtocolViolation},
		{"MessagePack URI that is no UTF-8", suite.Hello + suite.RawFrame("\x94\x30\x01\x80\xa5com.\xff"), wamp.ErrProtocolViolation},
		{"CBOR string of 8 EiB", "\x7f\xf3\x00\x00" + suite.RawFrame("\x83\x01\x7b\x7f\xff\xff\xff\xff\xff\xff\xff"), wamp.ErrProtocolViolation},
		{"CBOR map of 16 Ei", "\x7f\xf3\x00\x00" + suite.RawFrame("\x83\x01\x66realm1\xbb\xff\xff\xff\xff\xff\xff\xff\xff"), wamp.ErrProtocolViolation},
		{"CBOR nested deeply", "\x7f\xf3\x00\x00" + suite.RawFrame("\x83\x01\x66realm1"+strings.Repeat("\x81", deep)+"\x01"), wamp.ErrProtocolViolation},
		{"JSON nested deeply", "\x7f\xf1\x00\x00" + suite.RawFrame(`[1,"realm1",`+strings.Repeat("[", deep)), wamp.ErrProtocolViolation},
		{"half a message, then the end", suite.Hello + "\x00\x00\x10\x00\x94\x30", "\x93\x02"},
		{"HTTP of another version", "GET /ws HTTP/9.9\r\nHost: x\r\n\r\n", " 505 "},
		{"HTTP header without an end", "GET /ws HTTP/1.1\r\nHost: " + strings.Repeat("x", 100_000), ""},
		{"another subprotocol", strings.Replace(suite.UpgradeToJSON, "wamp.2.json", "soap", 1), " 400 "},
		{"truncated TLS handshake", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			nc, err := net.Dial("tcp", dev.Routers[0].Address())
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			_ = nc.SetDeadline(time.Now().Add(suite.Patience))
			_, _ = io.WriteString(nc, c.send)
			_ = nc.(*net.TCPConn).CloseWrite()
			got, err := io.ReadAll(nc)
			if late, ok := err.(net.Error); ok && late.Timeout() {
				t.Errorf("the router did not close the connection")
			}
			if !strings.Contains(string(got), c.says) {
				t.Errorf("got %q, want %q in it", got, c.says)
			}
			if c.says == wamp.ErrProtocolViolation && strings.Count(string(got), c.says) != 1 {
				t.Errorf("got %q, want one ABORT", got)
			}
			if got := suite.Who(t, good); got != "still here" {
				t.Errorf("the good client got %v, want %q", got, "still here")
			}
		})
	}
	suite.Eventually(t, "only the good session is left", func() bool { return dev.Routers[0].State().Sessions == 1 })
}

// withShortWriteTimeout runs a test on one replica and on three, with a small send buffer and a write timeout of three seconds.
func withShortWriteTimeout(t *testing.T, test func(t *testing.T, dev *router.Dev)) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) {
			test(t, suite.Start(t, replicas, func(c *router.DevConfig) {
				c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
					c.Limits = v1alpha1.RouterLimits{
						WriteTimeout: &metav1.Duration{Duration: 3 * time.Second},
						OutboundSoft: new(resource.MustParse("64Ki")),
					}
				}
			}))
		})
	}
}

// joinAndStopReading returns a connection that has joined, sent request and read the answer. It reads nothing after that.
func joinAndStopReading(t *testing.T, dev *router.Dev, i int, request *wamp.Message) transport.Conn {
	t.Helper()
	conn := suite.Dial(t, dev.Routers[i%len(dev.Routers)], wamp.MessagePack)
	for _, m := range []*wamp.Message{wamptest.Hello("realm1", wamp.MessagePack), request} {
		if err := conn.Send(m); err != nil {
			t.Fatal(err)
		}
		if got := wamptest.Read(t, conn); got.Type != wamp.Welcome && got.Type != wamp.Registered && got.Type != wamp.Subscribed {
			t.Fatalf("got %v %s, want WELCOME, REGISTERED or SUBSCRIBED", got.Type, got.URI)
		}
	}
	return conn
}

// stalls returns how many connections all replicas have dropped because the client stopped reading.
func stalls(t *testing.T, dev *router.Dev) (n int) {
	t.Helper()
	for _, r := range dev.Routers {
		_, body := suite.Get(t, r, "/metrics")
		for line := range strings.Lines(body) {
			if text, ok := strings.CutPrefix(line, `wamp_router_connections_dropped_total{reason="stall"} `); ok {
				var more int
				_, _ = fmt.Sscan(text, &more)
				n += more
			}
		}
	}
	return n
}

// A callee that stops reading is dropped after the write timeout, and its callers get an error. Calls of other callees are not delayed.
func TestCalleeThatStopsReading(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	withShortWriteTimeout(t, func(t *testing.T, dev *router.Dev) {
		const procedure, calls = "com.example.deaf", 150
		joinAndStopReading(t, dev, 0, &wamp.Message{Type: wamp.Register, Request: 1, URI: procedure})
		callee := suite.Join(t, dev, 1)
		if _, err := callee.Register(suite.URI, nil, func(m *wamptest.Message) { callee.Yield(m, "still here") }); err != nil {
			t.Fatal(err)
		}
		good := suite.Join(t, dev, 2)
		payload := strings.Repeat("x", 64<<10)
		var callers sync.WaitGroup
		for i := range 3 {
			caller := suite.Join(t, dev, i)
			callers.Go(func() {
				var answers []<-chan *wamptest.Message
				for range calls / 3 {
					answers = append(answers, caller.StartCall(procedure, payload))
				}
				for _, answer := range answers {
					_, err := caller.Await(answer)
					switch got := wamptest.URI(err); got {
					case wamp.ErrCanceled, wamp.ErrNoSuchProcedure, wamp.ErrUnavailable, wamp.ErrNoAvailableCallee:
					default:
						t.Errorf("a call ended with the unexpected error %q", got)
					}
				}
			})
		}
		answered := make(chan struct{})
		go func() { callers.Wait(); close(answered) }()
		for waiting := true; waiting; {
			select {
			case <-answered:
				waiting = false
			default:
			}
			if got := suite.Who(t, good); got != "still here" {
				t.Fatalf("the good caller got %v, want %q", got, "still here")
			}
		}
		if n := stalls(t, dev); n != 1 {
			t.Errorf("%d connections dropped for taking nothing, want that of the callee", n)
		}
	})
}

// A subscriber that stops reading is dropped after the write timeout. The publisher and other subscribers lose nothing.
func TestSubscriberThatStopsReading(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	withShortWriteTimeout(t, func(t *testing.T, dev *router.Dev) {
		const topic, events = "com.example.deaf", 150
		conn := joinAndStopReading(t, dev, 0, &wamp.Message{Type: wamp.Subscribe, Request: 1, URI: topic})
		heard := suite.Join(t, dev, 1).Listen(topic, nil)
		publisher := suite.Join(t, dev, 2)
		payload := strings.Repeat("x", 64<<10)
		for i := range events {
			if _, err := publisher.Publish(topic, nil, i, payload); err != nil {
				t.Fatalf("publication %d: unexpected error: %v", i, err)
			}
		}
		for i := range events {
			if got := wamptest.Receive(t, heard); got.Args[0] != int64(i) {
				t.Fatalf("event %v, want %d", got.Args[0], i)
			}
		}
		suite.Eventually(t, "the subscriber that reads nothing is gone", func() bool { return stalls(t, dev) == 1 })
		conn.Abort()
	})
}

// The memory that a flood makes the router hold is bounded, and is freed when the flooding clients disconnect.
func TestFloodsLeaveNothing(t *testing.T) {
	dev := suite.Start(t, 1)
	r := dev.Routers[0]
	callee, good := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	if _, err := callee.Register(suite.URI, nil, func(m *wamptest.Message) { callee.Yield(m, "still here") }); err != nil {
		t.Fatal(err)
	}
	before := heldMemory()
	const clients, messages = 8, 4000
	var floods sync.WaitGroup
	for i := range clients {
		c := suite.Join(t, dev, 0)
		floods.Go(func() {
			var last <-chan *wamptest.Message
			for n := range messages / 20 {
				for range 20 {
					switch i % 3 {
					case 0:
						last = c.Start(&wamp.Message{Type: wamp.Call, URI: "com.example.nobody"})
					case 1:
						last = c.Start(&wamp.Message{Type: wamp.Subscribe, URI: fmt.Sprint("com.example.topic.", n)})
					case 2:
						last = c.Start(&wamp.Message{Type: wamp.Unsubscribe, ID: wamp.ID(n + 1)})
					}
				}
			}
			_, _ = c.Await(last)
			c.Kill()
		})
	}
	over := make(chan struct{})
	go func() { floods.Wait(); close(over) }()
	for waiting := true; waiting; {
		select {
		case <-over:
			waiting = false
		default:
		}
		if got := suite.Who(t, good); got != "still here" {
			t.Fatalf("the good caller got %v, want %q", got, "still here")
		}
	}
	suite.Eventually(t, "nothing of the floods is left", func() bool {
		_, body := suite.Get(t, r, "/metrics")
		return r.State().Sessions == 2 && strings.Contains(body, `wamp_router_topics{realm="realm1"} 0`+"\n")
	})
	const bound = 16 << 20
	suite.Eventually(t, "the memory is back", func() bool { return heldMemory() < before+bound })
}

func heldMemory() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}
