package link

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
)

func TestEachClassOfSmallFramesFillsALinkOnlyForItselfAndLargerFrames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := net.Pipe()
		s := newStream(here, maxFrame)
		defer s.close()
		sizes := []int{1 << 20, 16 << 10, 1 << 10}
		for i, size := range sizes {
			frame := make([]byte, size)
			queued := 0
			for ; !s.fullFor(size) && queued < 2*softLimit; queued += size {
				if err := s.queue(size, func(dst []byte) ([]byte, error) { return append(dst, frame...), nil }); err != nil {
					t.Fatal(err)
				}
			}
			if queued < softLimit*9/10 || queued > softLimit {
				t.Errorf("the link took %d bytes in frames of %d bytes, want about %d", queued, size, softLimit)
			}
			for j, other := range sizes {
				if full := s.fullFor(other); full != (j <= i) {
					t.Errorf("after frames of %d bytes, fullFor(%d) = %v, want %v", size, other, full, !full)
				}
			}
		}

		go func() { _ = s.write() }()
		go func() { _, _ = io.Copy(io.Discard, there) }()
		synctest.Wait()
		for _, size := range sizes {
			if s.fullFor(size) {
				t.Errorf("fullFor(%d) = true after everything was written", size)
			}
		}
	})
}
