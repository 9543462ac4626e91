package dealer

import (
	"errors"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// convertingConn is the connection of a MessagePack client whose session can queue messages for conversion.
type convertingConn struct {
	*wamptest.Conn
	// onConversion is called when a conversion for this connection begins.
	onConversion func()
}

func (*convertingConn) Output() transport.Output { return transport.UnbufferedOutput() }

func (c *convertingConn) SendLimit() int {
	c.onConversion()
	return 1 << 20
}

// joinConvertingCallee returns a callee that has registered with the given options, and its connection.
func joinConvertingCallee(t *testing.T, options map[string]any) (*joined, *convertingConn) {
	conn := &convertingConn{Conn: wamptest.NewConn(wamp.MessagePack), onConversion: func() {}}
	r := &realm{register: func(_ cluster.Registration, done func(wamp.ID, error)) { done(id, nil) }}
	callee := joinOver(t, r, conn, conn.Conn, wamptest.Roles())
	callee.Register(&wamp.Message{Type: wamp.Register, Request: 1, URI: uri, Dict: wamp.MustDict(wamp.MessagePack, options)})
	conn.Sent()
	return callee, conn
}

// largeJSONDelivery returns a call with a large JSON payload. A result or event of this size would be converted in the background.
func largeJSONDelivery(caller calls.Caller) *calls.Delivery {
	payload := wamp.MustPayload(wamp.JSON, []any{strings.Repeat("x", 300<<10)}, nil)
	return &calls.Delivery{Registration: id, Caller: caller, Payload: payload}
}

// Deliver returns ErrGone if the callee leaves during the conversion, so that the cluster can send the call to another callee.
func TestCalleeThatLeavesDuringTheConversionHasNotReceivedTheCall(t *testing.T) {
	callee, conn := joinConvertingCallee(t, nil)
	conn.onConversion = callee.GoodbyeSent
	var caller answers
	err := callee.Deliver(largeJSONDelivery(&caller))
	callee.session.AwaitDeferred()
	if !errors.Is(err, calls.ErrGone) {
		t.Errorf("Deliver returned %v, want %v", err, calls.ErrGone)
	}
	if sent := types(conn.Sent()); sent != "" || len(caller.got) > 0 {
		t.Errorf("the callee was sent %q and the caller %d answers, want nothing", sent, len(caller.got))
	}
}

// Deliver returns ErrBusy if the callee's connection fills up during the conversion, so that the call waits for room.
func TestCallWaitsIfTheCalleeBecomesFullDuringTheConversion(t *testing.T) {
	callee, conn := joinConvertingCallee(t, nil)
	conn.onConversion = func() { conn.SetFull(true) }
	var caller answers
	err := callee.Deliver(largeJSONDelivery(&caller))
	if !errors.Is(err, calls.ErrBusy) {
		t.Errorf("Deliver returned %v, want %v", err, calls.ErrBusy)
	}
	if sent := types(conn.Sent()); sent != "" || len(caller.got) > 0 {
		t.Errorf("the callee was sent %q and the caller %d answers, want nothing", sent, len(caller.got))
	}
}

func TestQueuedCallIsConvertedBeforeItCountsAsAnInvocation(t *testing.T) {
	callee, conn := joinConvertingCallee(t, map[string]any{"concurrency": 1})
	var first, second answers
	queued := largeJSONDelivery(&second)
	queued.Flags = calls.Queue
	for _, d := range []*calls.Delivery{delivery(&first), queued} {
		if err := callee.Deliver(d); err != nil {
			t.Fatal(err)
		}
	}
	callee.session.AwaitDeferred()
	conn.Sent()
	var latest []wamp.ID
	conn.onConversion = func() { latest = append(latest, callee.lastInvocationID) }
	callee.Yield(&wamp.Message{Type: wamp.Yield, Request: 1})
	callee.session.AwaitDeferred()
	if len(latest) == 0 || latest[0] != 1 {
		t.Errorf("during the second call's conversion, the latest invocation was %v, want 1", latest)
	}
	if sent := conn.Sent(); len(sent) != 1 || sent[0].Type != wamp.Invocation {
		t.Errorf("the callee was sent %q, want the second call", types(sent))
	}
}
