package link

import (
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A link that moves to other connections while both sides send loses no frame and keeps their order.
func TestMoveKeepsOrder(t *testing.T) {
	const count = 20000
	a, b := tcpStreams(t)
	var ended, received sync.WaitGroup
	for _, s := range []*stream{a, b} {
		ended.Go(func() { _ = s.write() })
		received.Go(func() {
			for next := uint64(0); next < count; {
				f, err := s.in.next()
				if err == nil && len(f) == 0 {
					if err = s.switchReader(); err == nil {
						continue
					}
				}
				if err != nil {
					t.Errorf("reading frame %d: %v", next, err)
					return
				}
				if got := binary.BigEndian.Uint64(f); got != next {
					t.Errorf("received frame %d, want %d", got, next)
					return
				}
				next++
			}
		})
		ended.Go(func() {
			for i := range uint64(count) {
				if i%1000 == 0 {
					time.Sleep(time.Millisecond)
				}
				if err := s.append(nil, 8, func(dst []byte) ([]byte, error) { return binary.BigEndian.AppendUint64(dst, i), nil }); err != nil {
					t.Error(err)
				}
			}
		})
	}
	time.Sleep(5 * time.Millisecond)
	before, other := a.conn, b.conn
	x, y := tcpStreams(t)
	if err := b.switchTo(y); err != nil {
		t.Fatal(err)
	}
	// Give the switch marker of b time to arrive before a knows of the new connection.
	time.Sleep(2 * time.Millisecond)
	if err := a.switchTo(x); err != nil {
		t.Fatal(err)
	}
	received.Wait()
	for _, conn := range []net.Conn{before, other} {
		if _, err := conn.Write([]byte{0}); err == nil {
			t.Error("an old connection is still open")
		}
	}
	a.close()
	b.close()
	ended.Wait()
	if err := a.switchTo(x); err == nil {
		t.Error("switchTo on a closed stream succeeded, want an error")
	}
}

func TestMessageBeforeAMoveWaitsForNoHeartbeat(t *testing.T) {
	for _, moves := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			sender, receiver := linkPair(func(c net.Conn) net.Conn { return c })
			sender.QueueControl(func(dst []byte) ([]byte, error) { return append(dst, 1), nil })
			sender.FlushControl(false)
			if moves {
				here, there := net.Pipe()
				err := errors.Join(sender.switchToDirect(false, newStream(here, maxControl)), receiver.switchToDirect(false, newStream(there, maxControl)))
				if err != nil {
					t.Fatal(err)
				}
			}
			var handled atomic.Int64
			handler := noopHandler(func(time.Time) {})
			handler.Messages = func(messages [][]byte) error {
				handled.Add(int64(len(messages)))
				return nil
			}
			var wg sync.WaitGroup
			wg.Go(func() { _ = sender.Run(handler) })
			wg.Go(func() { _ = receiver.Run(handler) })
			synctest.Wait()
			if n := handled.Load(); n != 1 {
				t.Errorf("moves is %v: %d messages were handled, want 1", moves, n)
			}
			sender.Close(ErrClosed)
			wg.Wait()
		})
	}
}

func tcpStreams(t *testing.T) (a, b *stream) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ln.Close() }()
	dialed, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	accepted, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	return newStream(dialed, maxFrame), newStream(accepted, maxFrame)
}
