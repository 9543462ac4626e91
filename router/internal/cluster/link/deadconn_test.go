package link

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

// stateConn is a connection whose TCP state a test decides.
type stateConn struct {
	net.Conn
	state socket.TCPState
	// If acknowledged is true, each call of TCPState reports one more acknowledged byte.
	acknowledged bool
}

func (c *stateConn) TCPState() socket.TCPState {
	if c.acknowledged {
		c.state.Acked++
	}
	return c.state
}

// withPings adds pings to the handler of a link.
func withPings(l *Link, handler Handler) Handler {
	handler.Ping = func(via *backlog.Via, _ bool) {
		l.SendFrame(via, 1, func(dst []byte) ([]byte, error) { return append(dst, 1), nil })
	}
	return handler
}

// A link ends if its connection for calls is dead, but not if that connection is only slow. In each case, heartbeats arrive and the
// reader of the connection for calls gets nothing.
func TestDeadConnectionIsToldFromASlowOne(t *testing.T) {
	const never = time.Minute
	idle := socket.TCPState{SinceData: never, WindowOpen: true}
	for name, test := range map[string]struct {
		relayed, throttled bool
		kernel             *stateConn
		timeout, want      time.Duration
	}{
		"no TCP state":             {want: deadAfter},
		"behind a sidecar":         {kernel: &stateConn{state: idle, acknowledged: true}, want: deadAfter},
		"relayed":                  {relayed: true, want: deadAfter},
		"throttled peer":           {throttled: true, want: deadAfter + slowGracePeriod},
		"longer timeout":           {timeout: 5 * time.Second, want: 8200 * time.Millisecond},
		"data waits in the kernel": {kernel: &stateConn{}, want: never},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				peer, observer := linkPair(func(c net.Conn) net.Conn { return c })
				if test.relayed {
					observer.RelayedBy = "c"
				}
				if test.kernel != nil {
					test.kernel.Conn = observer.calls.conn
					observer.calls.conn = test.kernel
				}
				sending := noopHandler(func(time.Time) {})
				sending.Throttled = func() bool { return test.throttled }
				observing := withPings(observer, noopHandler(func(time.Time) {}))
				observing.Timeout = test.timeout
				var running sync.WaitGroup
				running.Go(func() { _ = peer.Run(sending) })
				defer running.Wait()
				defer time.AfterFunc(never, func() { observer.Close(ErrClosed) }).Stop()

				err := observer.Run(observing)
				lasted := time.Since(observer.UpSince)
				dead := errors.Is(err, linkhealth.ErrDeadConnection)
				if (lasted-test.want).Abs() > 2*CheckInterval || dead == (test.want == never) {
					t.Errorf("the link ended after %v with %q, want %v", lasted, err, test.want)
				}
			})
		})
	}
}

func TestBusyReaderBreaksNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer, busy := linkPair(func(c net.Conn) net.Conn { return c })
		var handled atomic.Int64
		handler := withPings(busy, noopHandler(func(time.Time) {}))
		handler.Frame = func([]byte, *backlog.Via) error {
			if handled.Add(1) == 1 {
				time.Sleep(writeWait - time.Second)
			}
			return nil
		}
		var running sync.WaitGroup
		running.Go(func() { _ = peer.Run(withPings(peer, noopHandler(func(time.Time) {}))) })
		running.Go(func() { _ = busy.Run(handler) })
		defer running.Wait()
		defer busy.Close(ErrClosed)

		time.Sleep(2 * writeWait)
		if busy.isClosed() || handled.Load() < 2 {
			t.Errorf("link closed: %t, frames handled: %d; want an open link and at least 2 frames", busy.isClosed(), handled.Load())
		}
	})
}

// Pings do not wait for a sender that has queued a frame without flushing it. A reader flushes only after its batch, in which it may
// wait for a lock.
func TestPingsDoNotWaitForABlockedSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer, busy := linkPair(func(c net.Conn) net.Conn { return c })
		var running sync.WaitGroup
		for _, l := range []*Link{peer, busy} {
			running.Go(func() { _ = l.Run(withPings(l, noopHandler(func(time.Time) {}))) })
		}
		defer running.Wait()
		defer busy.Close(ErrClosed)
		synctest.Wait()

		var neverFlushed backlog.Via
		busy.SendFrame(&neverFlushed, 1, func(dst []byte) ([]byte, error) { return append(dst, 1), nil })
		time.Sleep(2 * deadAfter)
		if peer.isClosed() {
			t.Errorf("the link ended with %q, want it to stay open", peer.Reason())
		}
	})
}
