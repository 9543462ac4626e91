// Package backlog buffers outgoing bytes of connections, to clients and between replicas. [Buffer] holds the
// bytes that wait to be written. [Via] decides which goroutine writes them.
package backlog

import (
	"math/bits"
	"slices"
	"sync"
)

const (
	firstPieceSize = 2 << 10   // initial capacity of a Buffer's first chunk
	maxSmallPiece  = 32 << 10  // largest capacity of a buffer chunk that small frames share
	minLargePiece  = 128 << 10 // smallest capacity of any larger chunk
)

// Buffer collects frames that wait to be written, in pieces. Small frames share a piece, which
// grows to 32 KiB. A frame that does not fit begins another piece, so that no large frame is
// copied. All memory comes from pools, and an empty buffer has none. The zero Buffer is empty.
type Buffer struct {
	// Last is the chunk of the buffer to which the next frame is appended, once EnsureCapacity has made space. It is nil
	// while nothing is queued.
	Last       []byte
	pooled     *[]byte
	fullPieces []Piece // all chunks except the one being filled
	size       int     // unwritten bytes in fullPieces
	cost       int     // the capacity of Last if that is a large chunk, and otherwise 0

	// MemoryDelta is the change in the memory of the buffer's large chunks, in bytes, since the caller last reset the field
	// to 0. It may be negative.
	MemoryDelta int
}

// Piece is one contiguous chunk of a Buffer's bytes, with a count of the bytes already written.
type Piece struct {
	data    []byte
	written int
	pooled  *[]byte // the pointer from the sync.Pool, which Return reuses
	cost    int
}

// Cost returns the memory, in bytes, that is accounted for this chunk: its capacity, or 0 for a small chunk.
func (p *Piece) Cost() int { return p.cost }

// Bytes returns the bytes that are not written yet.
func (p *Piece) Bytes() []byte { return p.data[p.written:] }

// MarkWritten records that n more bytes were written.
func (p *Piece) MarkWritten(n int) { p.written += n }

// The pools store *[]byte and not []byte, so that Put does not allocate.
var (
	smallPool = sync.Pool{New: func() any { return new([]byte) }}
	// largePools has one pool for each size of large piece: the pool at index i is for a capacity of 1<<i.
	largePools [33]sync.Pool
)

// Fits reports whether n more bytes fit into the buffer's current chunk, which EnsureCapacity may have to grow first.
func (b *Buffer) Fits(n int) bool {
	return b.Last != nil && len(b.Last)+n <= max(cap(b.Last), maxSmallPiece)
}

// EnsureCapacity makes space to append n bytes to b.Last, the current chunk, without copying much data.
func (b *Buffer) EnsureCapacity(n int) {
	if b.Fits(n) {
		if need := len(b.Last) + n; need > cap(b.Last) {
			b.Last = append(make([]byte, 0, nextPowerOfTwo(need)), b.Last...)
		}
		return
	}
	if b.Last != nil {
		if len(b.Last) > 0 {
			b.fullPieces = append(b.fullPieces, b.last())
			b.size += len(b.Last)
		} else {
			b.MemoryDelta -= b.cost
			b.last().Return()
		}
		b.cost = 0
	}
	if b.size == 0 && n <= maxSmallPiece {
		b.pooled = smallPool.Get().(*[]byte)
		if b.Last = (*b.pooled)[:0]; cap(b.Last) < max(n, firstPieceSize) {
			b.Last = make([]byte, 0, nextPowerOfTwo(max(n, firstPieceSize)))
		}
		return
	}
	n = nextPowerOfTwo(max(n, minLargePiece))
	b.cost = n
	b.MemoryDelta += n
	if box, ok := largePools[bits.Len(uint(n-1))].Get().(*[]byte); ok {
		b.pooled, b.Last = box, (*box)[:0]
		return
	}
	b.pooled, b.Last = new([]byte), make([]byte, 0, n)
}

// nextPowerOfTwo returns the smallest power of two that is at least n.
func nextPowerOfTwo(n int) int { return 1 << bits.Len(uint(n-1)) }

// Len returns the number of queued bytes.
func (b *Buffer) Len() int { return b.size + len(b.Last) }

// Take empties the buffer and appends its pieces to dst. The caller must call Return on each piece after writing it.
func (b *Buffer) Take(dst []Piece) []Piece {
	dst = append(dst, b.fullPieces...)
	if b.Last != nil {
		dst = append(dst, b.last())
	}
	clear(b.fullPieces)
	*b = Buffer{fullPieces: b.fullPieces[:0], MemoryDelta: b.MemoryDelta}
	return dst
}

// PutBack returns pieces that were taken but not completely written to the front of the buffer.
func (b *Buffer) PutBack(pieces []Piece) {
	b.fullPieces = slices.Insert(b.fullPieces, 0, pieces...)
	for i := range pieces {
		b.size += len(pieces[i].Bytes())
	}
}

// Drop empties the buffer without writing it, and returns the total capacity of its large chunks (see Piece.Cost).
func (b *Buffer) Drop() (cost int) {
	for _, p := range b.Take(nil) {
		cost += p.cost
		p.Return()
	}
	return cost
}

// DropUnstarted is like Drop, but keeps a partly written piece. The connection can then send a last message, which would
// otherwise begin in the middle of a frame.
func (b *Buffer) DropUnstarted() (cost int) {
	pieces := b.Take(nil)
	for i, p := range pieces {
		if i == 0 && p.written > 0 {
			continue
		}
		cost += p.cost
		p.Return()
	}
	if len(pieces) > 0 && pieces[0].written > 0 {
		b.PutBack(pieces[:1])
	}
	return cost
}

func (b *Buffer) last() Piece { return Piece{data: b.Last, pooled: b.pooled, cost: b.cost} }

// Return returns the memory of a piece to the pool.
func (p Piece) Return() {
	n := cap(p.data)
	switch {
	case n <= maxSmallPiece:
		*p.pooled = p.data[:0]
		smallPool.Put(p.pooled)
	case n >= minLargePiece && n == nextPowerOfTwo(n):
		*p.pooled = p.data[:0]
		largePools[bits.Len(uint(n-1))].Put(p.pooled)
	}
}
