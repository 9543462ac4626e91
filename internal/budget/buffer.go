package budget

import (
	"math/bits"
	"sync"
)

const (
	// Buffers with a size between these powers of two are pooled. Allocating them anew costs more than filling them.
	minPooledLog2, maxPooledLog2 = 12, 22
	// classesLog2 sets the number of capacities from one power of two to the next.
	classesLog2 = 3
)

// bufferPools has one pool for each capacity; see sizeClass.
var bufferPools [(maxPooledLog2 - minPooledLog2) << classesLog2]sync.Pool

// Buffer is reusable memory for a payload that is held briefly, such as a waiting call or the body of an HTTP request.
type Buffer struct{ Bytes []byte }

// NewBuffer returns an empty buffer for size bytes. Its capacity is at most an eighth larger, since memory accounting covers
// only size.
func NewBuffer(size int) *Buffer {
	pool, capacity := sizeClass(size)
	if pool != nil {
		if b, ok := pool.Get().(*Buffer); ok {
			return b
		}
	}
	return &Buffer{make([]byte, 0, capacity)}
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

// Free returns the buffer to its pool. Neither the buffer nor the slices from Add may be used afterwards. b may be nil.
func (b *Buffer) Free() {
	if b == nil {
		return
	}
	if pool, capacity := sizeClass(cap(b.Bytes)); pool != nil && capacity == cap(b.Bytes) {
		b.Bytes = b.Bytes[:0]
		pool.Put(b)
	}
}

// sizeClass returns the capacity of a buffer for size bytes, and its pool. The pool is nil if such buffers are not pooled.
func sizeClass(size int) (pool *sync.Pool, capacity int) {
	if size <= 1<<minPooledLog2 || size > 1<<maxPooledLog2 {
		return nil, size
	}
	power := bits.Len(uint(size-1)) - 1 // size is above 1<<power, and at most twice that
	step := 1 << (power - classesLog2)
	class := (size - 1 - 1<<power) / step
	return &bufferPools[(power-minPooledLog2)<<classesLog2+class], 1<<power + (class+1)*step
}
