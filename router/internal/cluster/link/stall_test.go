package link

import (
	"bytes"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// A link is given up after writeWait if the peer has stopped reading, but not if the peer reads slowly.
func TestStallOfAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		s := newStream(here, maxFrame)
		var ended error
		gone := make(chan struct{})
		go func() {
			ended = s.write()
			close(gone)
		}()
		var w writeStallDetector
		watch := func(d time.Duration) (over bool) {
			for end := time.Now().Add(d); time.Now().Before(end) && !over; time.Sleep(HeartbeatInterval / 2) {
				over = w.exceeded(s, time.Now())
			}
			return over
		}
		frame := bytes.Repeat([]byte{1}, 3*writeChunk)
		if err := s.append(nil, len(frame), func(dst []byte) ([]byte, error) { return append(dst, frame...), nil }); err != nil {
			t.Fatal(err)
		}
		for range 2 { // Act as a slow peer that reads one chunk every 8 seconds.
			if watch(8 * time.Second) {
				t.Fatal("a slow reader was reported as stalled")
			}
			if _, err := there.Read(make([]byte, writeChunk)); err != nil {
				t.Fatal(err)
			}
		}
		if !watch(writeWait + 3*HeartbeatInterval) {
			t.Error("a reader that stopped was not reported as stalled")
		}
		s.close()
		<-gone
		if ended == nil {
			t.Error("write returned nil after close, want an error")
		}
		_ = there.Close()
	})
}
