package link

import (
	"bytes"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Heartbeats do not wait for queued control messages. A step queues its messages under a lock, and may be delayed before it flushes
// them.
func TestHeartbeatsDoNotWaitForAFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sender, observer := linkPair(func(c net.Conn) net.Conn { return c })
		var silent atomic.Bool
		handler := noopHandler(func(time.Time) {})
		handler.Silent = func(bool) { silent.Store(true) }
		var wg sync.WaitGroup
		wg.Go(func() { _ = sender.Run(noopHandler(func(time.Time) {})) })
		wg.Go(func() { _ = observer.Run(handler) })
		time.Sleep(HeartbeatInterval / 2)
		sender.QueueControl(func(dst []byte) ([]byte, error) { return append(dst, 1), nil })
		time.Sleep(2 * SilentAfter)
		if silent.Load() {
			t.Error("the link was reported silent, want heartbeats despite the unflushed message")
		}
		sender.Close(ErrClosed)
		wg.Wait()
	})
}

// Flushing control messages neither blocks nor reorders them when the socket is full. The peer reads nothing until all are flushed,
// and they exceed the socket buffers.
func TestFlushOfControlMessagesKeepsTheirOrderAndDoesNotBlock(t *testing.T) {
	t.Run("unencrypted", func(t *testing.T) { testFlushToFullSocket(t, tcpStreams) })
	t.Run("encrypted", func(t *testing.T) { testFlushToFullSocket(t, encryptedStreams) })
}

func testFlushToFullSocket(t *testing.T, streams func(*testing.T) (a, b *stream)) {
	const messages = 512
	here, there := streams(t)
	l := &Link{control: here}
	var wg sync.WaitGroup
	defer wg.Wait()
	defer here.close()
	defer there.close()
	wg.Go(func() { _ = here.write() })
	padding := bytes.Repeat([]byte{1}, 32<<10)
	for i := range uint32(messages) {
		l.QueueControl(func(dst []byte) ([]byte, error) {
			return append(binary.BigEndian.AppendUint32(dst, i), padding...), nil
		})
		l.FlushControl(i%8 != 7)
	}
	for i := range uint32(messages) {
		b, err := there.in.next()
		if err != nil {
			t.Fatal(err)
		}
		if got := binary.BigEndian.Uint32(b); got != i || !bytes.Equal(b[4:], padding) {
			t.Fatalf("message %d has the number %d and %d bytes, want the messages in order and unchanged", i, got, len(b))
		}
	}
}
