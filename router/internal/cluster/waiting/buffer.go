package waiting

import (
	"math/bits"
	"sync"
)

// Buffers with a size between these powers of two are pooled. Otherwise a burst of large calls, which fills a link again and
// again, would allocate a buffer for each brief wait.
const minPooledLog2, maxPooledLog2 = 12, 20

var buffers [maxPooledLog2 + 1]sync.Pool

// Buffer holds the arguments of a waiting call.
type Buffer struct{ Bytes []byte }

// NewBuffer returns an empty buffer for size bytes. Its capacity is at most an eighth larger, since memory accounting covers
// only size.
func NewBuffer(size int) *Buffer {
	pool := poolFor(size)
	if pool != nil {
		b, ok := pool.Get().(*Buffer)
		if ok && size <= cap(b.Bytes) && cap(b.Bytes) <= size+size/8 {
			return b
		}
	}
	return &Buffer{make([]byte, 0, size)}
}

// Add returns a copy of p in the buffer; nil stays nil.
func (b *Buffer) Add(p []byte) []byte {
	if p == nil {
		return nil
	}
	from := len(b.Bytes)
	b.Bytes = append(b.Bytes, p...)
	return b.Bytes[from:len(b.Bytes):len(b.Bytes)]
}

// Free returns the buffer to its pool. Neither the buffer nor the slices from Add may be used afterwards.
func (b *Buffer) Free() {
	pool := poolFor(cap(b.Bytes))
	if pool != nil {
		b.Bytes = b.Bytes[:0]
		pool.Put(b)
	}
}

func poolFor(size int) *sync.Pool {
	class := bits.Len(uint(size))
	if class > minPooledLog2 && class <= maxPooledLog2 {
		return &buffers[class]
	}
	return nil
}
