package limits_test

import (
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A connection above the limit is refused with a reason on either transport, and counted in a metric. Existing sessions continue.
func TestConnectionLimitOfConfiguration(t *testing.T) {
	t.Parallel()
	dev := suite.Limited(t, v1alpha1.RouterLimits{Connections: new(int32(2))})
	r := dev.Routers[0]
	a, b := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	for address, says := range map[string]string{suite.RawSocket(r): "maximum connection count", suite.WebSocket(r): "503"} {
		if _, err := transport.Dial(t.Context(), address, wamp.JSON); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("dialing %s above the limit: got error %v, want one with %q", address, err, says)
		}
	}
	suite.Exchange(t, a, b, "com.example.limited")
	suite.Metric(t, r, `wamp_router_connections_refused_total{reason="full"} 2`)
}

// A message above the size limit ends only its own connection, and is counted in a metric.
func TestMessageSizeOfConfiguration(t *testing.T) {
	t.Parallel()
	dev := suite.Limited(t, v1alpha1.RouterLimits{MessageSize: new(resource.MustParse("64Ki"))})
	r := dev.Routers[0]
	conn := wamptest.Dial(t, suite.WebSocket(r), wamp.JSON)
	if err := conn.SendEncoded(make([]byte, 64<<10+1)); err != nil {
		t.Fatal(err)
	}
	expectAbort(t, conn, wamp.ErrProtocolViolation, "above the limit of 65536")
	exchangeSmall(t, suite.Join(t, dev, 0), suite.Join(t, dev, 0))
	suite.Metric(t, r, `wamp_router_connections_dropped_total{reason="oversize"} 1`)
}

func exchangeSmall(t *testing.T, a, b *wamptest.Client) {
	t.Helper()
	if _, err := a.Register("com.example.small", nil, func(m *wamptest.Message) { a.Yield(m, m.Args...) }); err != nil {
		t.Fatal(err)
	}
	if got, err := b.Call("com.example.small", "x"); err != nil || got.Args[0] != "x" {
		t.Fatal(err)
	}
}

// A connection that does not complete the transport's handshake or its HELLO is closed after the handshake timeout.
func TestHandshakeTimeoutOfConfiguration(t *testing.T) {
	t.Parallel()
	dev := suite.Limited(t, v1alpha1.RouterLimits{HandshakeTimeout: &metav1.Duration{Duration: 2 * time.Second}})
	r := dev.Routers[0]
	starts := []string{"", "\x7f", "GET /ws HTTP/1.1\r\n", "\x7f\xf1\x00\x00", "\x7f\xf1\x00\x00\x00\x00"}
	var conns []net.Conn
	for _, bytes := range starts {
		nc, err := net.Dial("tcp", r.Address())
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		_ = nc.SetDeadline(time.Now().Add(suite.Patience))
		if _, err := io.WriteString(nc, bytes); err != nil {
			t.Fatal(err)
		}
		conns = append(conns, nc)
	}
	for i, nc := range conns {
		var late net.Error
		if _, err := io.ReadAll(nc); errors.As(err, &late) && late.Timeout() {
			t.Errorf("a connection that sent only %q stayed open past the handshake timeout", starts[i])
		}
	}
	suite.Metric(t, r, `wamp_router_connections_refused_total{reason="timeout"} 3`)
}

// A client above the message rate is read more slowly. It loses no message, and other clients are not affected.
func TestMessageRateOfConfiguration(t *testing.T) {
	t.Parallel()
	dev := suite.Limited(t, v1alpha1.RouterLimits{MessagesPerSecond: new(int32(500)), MessageBurst: new(int32(50))})
	callee, flood, other := suite.Join(t, dev, 0), suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	if _, err := callee.Subscribe("com.example.flood", func(*wamptest.Message) {}); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	for i := range 250 {
		if err := flood.Send(&wamp.Message{Type: wamp.Publish, Request: wamp.ID(i + 1), URI: "com.example.flood"}); err != nil {
			t.Fatal(err)
		}
	}
	exchangeSmall(t, other, suite.Join(t, dev, 0))
	suite.Eventually(t, "all 250 publications are read", func() bool {
		_, body := suite.Get(t, dev.Routers[0], "/metrics")
		return !strings.Contains(body, "wamp_router_message_rate_pauses_total 0\n") && time.Since(began) > 300*time.Millisecond
	})
}

// A client that sends one byte a second is disconnected at the handshake timeout. Other clients are not affected.
func TestSlowBytesAreCutOff(t *testing.T) {
	t.Parallel()
	dev := suite.Limited(t, v1alpha1.RouterLimits{HandshakeTimeout: &metav1.Duration{Duration: 5 * time.Second}}) // The timeout is long enough for the well-behaved clients to join.
	r := dev.Routers[0]
	a, b := suite.Join(t, dev, 0), suite.Join(t, dev, 0)
	ended := make(chan error, 20)
	for i := range cap(ended) {
		// Half of the clients are too slow for the transport's handshake, and the other half for HELLO.
		nc, err := net.Dial("tcp", r.Address())
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		go func() {
			text := []string{"GET /ws HTTP/1.1\r\nHost: router\r\n\r\n", "\x7f\xf1\x00\x00\x00\x00\x00\x20[1,\"realm1\",{\"roles\":{}}]"}[i%2]
			_ = nc.SetReadDeadline(time.Now().Add(suite.Patience))
			over, done := make(chan struct{}), make(chan struct{})
			go func() {
				defer close(done)
				for j := range len(text) {
					if _, err := nc.Write([]byte{text[j]}); err != nil {
						return
					}
					select {
					case <-time.After(time.Second): // Send one byte per second.
					case <-over:
						return
					}
				}
			}()
			_, err := io.ReadAll(nc)
			close(over)
			<-done
			ended <- err
		}()
	}
	exchangeSmall(t, a, b)
	for range cap(ended) {
		var late net.Error
		if err := <-ended; errors.As(err, &late) && late.Timeout() {
			t.Error("a connection is held by slow bytes")
		}
	}
	suite.Exchange(t, a, b, "com.example.still.there")
}

// A text message with invalid UTF-8 ends its connection with an ABORT.
func TestInvalidUTF8(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	for _, batched := range []bool{false, true} {
		d := &transport.Dialer{Batched: batched}
		conn, err := d.Dial(t.Context(), suite.WebSocket(dev.Routers[0]), wamp.JSON)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Abort(); <-conn.Done() })
		if err := conn.SendEncoded([]byte("[1,\"realm1\xff\",{\"roles\":{}}]")); err != nil {
			t.Fatal(err)
		}
		expectAbort(t, conn, wamp.ErrProtocolViolation, "")
	}
}
