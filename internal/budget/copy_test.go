package budget

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"
)

func TestResize(t *testing.T) {
	content := make([]byte, 4*LargeMessageSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	var wg sync.WaitGroup
	for _, n := range []int{0, 1, copyChunk, LargeMessageSize - 1, LargeMessageSize, LargeMessageSize + 1, len(content)} {
		for _, size := range []int{n, n + LargeMessageSize} {
			wg.Go(func() {
				if b := Resize(content[:n], size); len(b) != size || !bytes.Equal(b[:n], content[:n]) {
					t.Errorf("%d bytes in a buffer of %d: wrong content, or a length of %d", n, size, len(b))
				}
			})
		}
	}
	wg.Wait()
}
