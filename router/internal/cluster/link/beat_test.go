package link

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Each heartbeat confirms the send time of the last heartbeat that the peer received. That time does not advance while
// the replica's own messages are lost. An owner in Majority mode relies on this.
func TestBeatsTellWhatWasHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var deaf atomic.Bool
		here, there := linkPair(func(c net.Conn) net.Conn { return &deafConn{Conn: c, deaf: &deaf} })
		var heard atomic.Int64
		var wg sync.WaitGroup
		wg.Go(func() { _ = here.Run(noopHandler(func(sent time.Time) { heard.Store(sent.UnixNano()) })) })
		wg.Go(func() { _ = there.Run(noopHandler(func(time.Time) {})) })
		for range 20 {
			time.Sleep(3 * HeartbeatInterval)
			if age := time.Now().UnixNano() - heard.Load(); age < 0 || age > int64(2*HeartbeatInterval) {
				t.Fatalf("the last confirmed heartbeat was sent %v ago, want at most two intervals", time.Duration(age))
			}
		}
		deaf.Store(true)
		cut := time.Now().UnixNano()
		time.Sleep(member.BreakAfter - HeartbeatInterval)
		if late := heard.Load() - cut; late > 0 {
			t.Errorf("a heartbeat that was sent %v after the cut was confirmed", time.Duration(late))
		}
		if here.isClosed() {
			t.Error("the side that still receives heartbeats closed the link first")
		}
		time.Sleep(2 * HeartbeatInterval)
		if !there.isClosed() {
			t.Error("the side that receives nothing did not close the link")
		}
		wg.Wait()
	})
}

// A malformed heartbeat ends the link, because the peer does not follow the protocol.
func TestBeatRefused(t *testing.T) {
	for name, b := range map[string][]byte{
		"one byte too short":          appendBeat(nil, beat{sent: 1})[:beatSize-1],
		"one byte too long":           append(appendBeat(nil, beat{sent: 1}), 0),
		"echoes a time in the future": appendBeat(nil, beat{sent: 1, echo: 1 << 62}),
		"wrong message kind":          append([]byte{1}, make([]byte, beatSize-1)...),
		"empty message":               {},
	} {
		l := &Link{UpSince: time.Now()}
		if l.onBeat(b, func(time.Time) { t.Errorf("%s: the malformed heartbeat counted as a confirmation", name) }) == nil {
			t.Errorf("%s: onBeat returned nil, want an error", name)
		}
	}
}

func FuzzBeat(f *testing.F) {
	f.Add(appendBeat(nil, beat{sent: 1, echo: 2}))
	f.Add([]byte{0})
	f.Fuzz(func(t *testing.T, b []byte) {
		x, err := parseBeat(b)
		if err == nil && !bytes.Equal(appendBeat(nil, x), b) {
			t.Fatalf("%x was parsed as %+v, which encodes to different bytes", b, x)
		}
	})
}

// linkPair returns both ends of a link. wrap is applied to the connections of the second end, for example to drop their
// input.
func linkPair(wrap func(net.Conn) net.Conn) (here, there *Link) {
	a, b := net.Pipe()
	c, d := net.Pipe()
	return newLink("b.1", "b", newStream(a, maxControl), newStream(c, maxFrame)),
		newLink("a.1", "a", newStream(wrap(b), maxControl), newStream(wrap(d), maxFrame))
}

func noopHandler(heardUp func(time.Time)) Handler {
	return Handler{Messages: func([][]byte) error { return nil }, Frame: func([]byte, *backlog.Via) error { return nil }, Silent: func(bool) {}, Confirmed: heardUp}
}

func (l *Link) isClosed() bool {
	select {
	case <-l.Done:
		return true
	default:
		return false
	}
}

// deafConn discards all input while deaf is set.
type deafConn struct {
	net.Conn
	deaf *atomic.Bool
}

func (c *deafConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		if err != nil || !c.deaf.Load() {
			return n, err
		}
	}
}
