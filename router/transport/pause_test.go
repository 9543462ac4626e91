package transport

import (
	"testing"
	"time"
)

// A peer with small buffers has accepted few bytes, so the time for reading them is shorter than a pause in a stream.
func TestReaderOfAStreamMayPauseForThreeWriteTimeouts(t *testing.T) {
	for _, test := range []struct {
		readsStream bool
		pause       time.Duration
		want        bool
	}{
		{readsStream: false, pause: 20 * time.Second, want: true},
		{readsStream: true, pause: 29 * time.Second, want: false},
		{readsStream: true, pause: 31 * time.Second, want: true},
	} {
		const began = int64(time.Hour)
		p := &conn{cfg: &Config{WriteTimeout: 10 * time.Second}}
		p.writeSince.Store(began)
		p.peerReadSignals.progress = &peerReadProgress{}
		p.peerReadSignals.progress.recordAccepted(p.cfg, began, 128<<10)
		if test.readsStream {
			p.AllowPauses()
		}
		if got := p.stalled(began + int64(test.pause)); got != test.want {
			t.Errorf("%+v: stalled() = %v", test, got)
		}
	}
}
