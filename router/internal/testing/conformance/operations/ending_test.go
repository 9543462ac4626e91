package operations_test

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"strings"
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

// wireFormat describes how to write the frames of a transport by hand, with JSON as the serialization.
type wireFormat struct {
	name, open string
	// head returns the frame header for a message of n bytes. The message follows it unchanged.
	head func(n int) string
	// broken is a frame that the transport forbids.
	broken string
	socket bool // socket is true for WebSocket.
}

var wireFormats = []wireFormat{
	{"RawSocket", "\x7f\xf1\x00\x00", suite.RawHead, "\x05\x00\x00\x00", false},
	{"RawSocket that takes 1024 bytes", "\x7f\x11\x00\x00", suite.RawHead, "\x05\x00\x00\x00", false},
	{"WebSocket", suite.UpgradeToJSON, func(n int) string {
		return "\x81\xff" + string(binary.BigEndian.AppendUint64(nil, uint64(n))) + "\x00\x00\x00\x00"
	}, "\x81\x02[]", true},
}

func (s *wireFormat) message(text string) string { return s.head(len(text)) + text }

// ping waits until the router serves a connection. A router that closes earlier aborts the handshake without a reason.
func (s *wireFormat) ping(t *testing.T, nc net.Conn) {
	t.Helper()
	frame := "\x01\x00\x00\x01~"
	if s.socket {
		frame = "\x89\x81\x00\x00\x00\x00~"
	}
	if _, err := io.WriteString(nc, frame); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(nc).ReadBytes('~'); err != nil {
		t.Fatal(err)
	}
}

const helloInJSON = `[1,"realm1",{"roles":{"caller":{},"subscriber":{}}}]`

// The router gives a reason whenever it ends a connection: by ABORT or GOODBYE, and on a WebSocket by a close code. It sends
// only the close code where a message would make client libraries end the application.
func TestConnectionsEndWithAReason(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	type ending struct {
		name   string
		limits v1alpha1.RouterLimits
		send   func(s *wireFormat) string // send returns the bytes to send after the transport's handshake.
		then   func(t *testing.T, r *router.Router)
		says   []string
		code   transport.CloseCode
		quiet  bool // quiet means that a WebSocket gets only the close code and reason, and no WAMP message.
	}
	joined := func(more func(s *wireFormat) string) func(s *wireFormat) string {
		return func(s *wireFormat) string { return s.message(helloInJSON) + more(s) }
	}
	nothing := func(*wireFormat) string { return "" }
	for _, e := range []ending{
		{
			name: "HELLO that is too large", limits: v1alpha1.RouterLimits{HandshakeSize: new(resource.MustParse("1Ki"))},
			send: func(s *wireFormat) string { return s.head(5000) },
			says: []string{wamp.ErrProtocolViolation, "a message of 5000 bytes is above the limit of 1024 (limits.handshakeSize"}, code: transport.CloseTooBig,
		},
		{
			name: "message that is too large", limits: v1alpha1.RouterLimits{MessageSize: new(resource.MustParse("64Ki"))},
			send: joined(func(s *wireFormat) string { return s.head(70_000) }),
			says: []string{wamp.ErrProtocolViolation, "a message of 70000 bytes is above the limit of 65536 (limits.messageSize"}, code: transport.CloseTooBig,
		},
		{
			name: "frame that is forbidden", send: joined(func(s *wireFormat) string { return s.broken }),
			says: []string{wamp.ErrProtocolViolation}, code: transport.CloseProtocolError,
		},
		{
			name: "message that cannot be decoded", send: joined(func(s *wireFormat) string { return s.message("[") }),
			says: []string{wamp.ErrProtocolViolation, "not a WAMP message"}, code: transport.CloseInvalidData,
		},
		{
			name: "message out of order", send: joined(func(s *wireFormat) string { return s.message(helloInJSON) }),
			says: []string{wamp.ErrProtocolViolation, "HELLO in a session"}, code: transport.CloseProtocolError,
		},
		{
			name: "realm with a long name", send: func(s *wireFormat) string {
				return s.message(`[1,"` + strings.Repeat("x", 3000) + `",{"roles":{"caller":{}}}]`)
			},
			says: []string{wamp.ErrNoSuchRealm}, code: transport.CloseNormal,
		},
		{
			name: "no HELLO", limits: v1alpha1.RouterLimits{HandshakeTimeout: &metav1.Duration{Duration: 3 * time.Second}},
			send: nothing, says: []string{wamp.ErrTimeout, "no HELLO within 3s"}, code: transport.CloseNormal,
		},
		{
			name: "no answer to pings", limits: v1alpha1.RouterLimits{KeepAlive: &metav1.Duration{Duration: 50 * time.Millisecond}},
			send: func(s *wireFormat) string { // The agent is needed, because the router does not ping unknown RawSocket clients.
				return s.message(`[1,"realm1",{"agent":"wamp-operator-go","roles":{"caller":{}}}]`)
			},
			says: []string{wamp.ErrTimeout, "did not answer two pings"}, code: transport.ClosePolicy, quiet: true,
		},
		{
			name: "router that closes", send: joined(nothing),
			then: func(_ *testing.T, r *router.Router) { r.Close() },
			says: []string{wamp.CloseSystemShutdown, "shutting down"}, code: transport.CloseGoingAway, quiet: true,
		},
		{
			name: "router that closes before HELLO", send: nothing,
			then: func(_ *testing.T, r *router.Router) { r.Close() },
			says: []string{wamp.CloseSystemShutdown, "shutting down"}, code: transport.CloseGoingAway, quiet: true,
		},
		{
			name: "large message that stalls", limits: v1alpha1.RouterLimits{
				Memory: new(resource.MustParse("16Mi")), HandshakeTimeout: &metav1.Duration{Duration: 10 * time.Second}, // All three clients must join within this timeout.
			},
			send: joined(func(s *wireFormat) string { return s.head(16<<20-1) + strings.Repeat("x", 16<<20-100) }),
			then: func(t *testing.T, r *router.Router) {
				suite.Eventually(t, "the message has the memory", func() bool { return suite.ClientMemory(t, r) >= 16<<20-100 })
				for range 2 { // one connection gets memory despite the limit, and the other waits
					other, err := net.Dial("tcp", r.Address())
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(func() { _ = other.Close() })
					_, _ = io.WriteString(other, suite.Hello+"\x00\xff\xff\xff"+strings.Repeat("x", 1<<20))
				}
			},
			says: []string{wamp.ErrUnavailable, "no memory left for large messages"}, code: transport.CloseTryLater, quiet: true,
		},
		{
			name: "client that reads too slowly", limits: v1alpha1.RouterLimits{
				MessageSize: new(resource.MustParse("64Ki")), OutboundSoft: new(resource.MustParse("64Ki")), OutboundHard: new(resource.MustParse("128Ki")),
			},
			send: joined(func(s *wireFormat) string { return s.message(`[32,1,{},"com.example.much"]`) }),
			then: func(t *testing.T, r *router.Router) {
				publisher := wamptest.Join(t, suite.RawSocket(r), "realm1", wamp.JSON)
				const dropped = `wamp_router_connections_dropped_total{reason="overflow"} 1`
				for n := 0; ; n++ {
					if _, err := publisher.Publish("com.example.much", nil, strings.Repeat("x", 900)); err != nil {
						t.Fatal(err)
					}
					if n%100 != 0 {
						continue
					}
					if _, body := suite.Get(t, r, "/metrics"); strings.Contains(body, dropped) {
						return
					}
				}
			},
			says: []string{wamp.ErrPayloadSizeExceeded, "reads too slowly"}, code: transport.ClosePolicy, quiet: true,
		},
	} {
		for _, s := range wireFormats {
			t.Run(e.name+", "+s.name, func(t *testing.T) {
				t.Parallel()
				r := suite.Limited(t, e.limits).Routers[0]
				nc, err := net.Dial("tcp", r.Address())
				if err != nil {
					t.Fatal(err)
				}
				defer nc.Close()
				_ = nc.SetDeadline(time.Now().Add(suite.Patience))
				if _, err := io.WriteString(nc, s.open+e.send(&s)); err != nil {
					t.Fatal(err)
				}
				if e.then != nil {
					if strings.Contains(e.send(&s), helloInJSON) {
						suite.Metric(t, r, `wamp_router_sessions{realm="realm1"} 1`)
					} else {
						s.ping(t, nc)
					}
					e.then(t, r)
				}
				got, err := io.ReadAll(nc)
				if late, ok := err.(net.Error); ok && late.Timeout() {
					t.Fatalf("the connection stayed open after %q", got)
				}
				last := got[max(0, len(got)-1000):]
				code := binary.BigEndian.AppendUint16(nil, uint16(e.code))
				says := e.says
				if s.socket && e.quiet {
					says = says[1:]
				}
				if strings.Contains(s.name, "1024") && e.name == "realm with a long name" && len(got) > 1100 {
					t.Errorf("the router sent %d bytes to a client that accepts 1024", len(got))
				}
				for _, want := range says {
					if bytes.Count(last, []byte(want)) == 0 {
						t.Errorf("got %q, want %q in it", last, want)
					}
				}
				if s.socket && !bytes.Contains(last, code) {
					t.Errorf("got %q, want the close code %d", last, e.code)
				}
				if n := bytes.Count(got, []byte("[3,{")) + bytes.Count(got, []byte("[6,{")); n != 1 && (!s.socket || !e.quiet) || n > 1 {
					t.Errorf("got %d ABORT or GOODBYE messages in %q, want 1", n, last)
				}
			})
		}
	}
}
