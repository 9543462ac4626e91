package waiting

import (
	"math/bits"
	"sync"
)

// Buffers between these powers of two are recycled. A burst of large calls fills a link again and again,
// and each call waits only for a moment.
const leastRecycled, mostRecycled = 12, 20

var buffers [mostRecycled + 1]sync.Pool

// Buffer holds the arguments of a waiting call.
type Buffer struct{ Bytes []byte }

// NewBuffer returns an empty buffer for size bytes. It is at most an eighth larger, since only size is
// counted.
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

// Free ends the use of the buffer and its copies.
func (b *Buffer) Free() {
	pool := poolFor(cap(b.Bytes))
	if pool != nil {
		b.Bytes = b.Bytes[:0]
		pool.Put(b)
	}
}

func poolFor(size int) *sync.Pool {
	class := bits.Len(uint(size))
	if class > leastRecycled && class <= mostRecycled {
		return &buffers[class]
	}
	return nil
}
