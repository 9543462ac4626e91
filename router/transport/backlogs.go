package transport

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// A backlog is the output that is queued for a slow peer. It is charged to the router's budget, Config.Memory, in pieces of
// at least 128 KiB, so that small messages cost nothing. When the budget is used up, senders are slowed down earlier, and a
// peer is dropped when its backlog would exceed SoftLimit. All backlogs together may then still use a quarter of the
// budget's size. Beyond that, the peers with the largest backlogs are dropped, so that there is always room for small
// backlogs.

// guaranteedBacklog is how many bytes may be queued for a peer even when the memory budget is used up.
const guaranteedBacklog = 32 << 10

// budgetExhausted reports whether the memory budget is too low for another chunk of an outbound buffer.
func budgetExhausted(memory *budget.Budget) bool {
	limit := memory.Limit()
	return limit > 0 && memory.Used()+writeChunk > limit
}

// reserve makes room for n bytes at the end of the outbound buffer, and charges any growth to the memory budget. Called with
// out.mu held.
func (cn *conn) reserve(n int) {
	cn.out.buf.EnsureCapacity(n)
	grown := cn.out.buf.MemoryDelta
	if grown == 0 {
		return
	}
	cn.out.buf.MemoryDelta = 0
	if grown < 0 {
		cn.releaseOutputMemory(-grown)
		return
	}
	cn.watcher.backlogBytes.Add(int64(grown))
	if cn.cfg.Memory.Take(grown) != nil {
		cn.cfg.Memory.Force(grown)
		cn.out.overBudget = true
	}
}

// releaseOutputMemory returns cost bytes, which were charged for the outbound buffer, to the memory budget.
func (cn *conn) releaseOutputMemory(cost int) {
	if cost > 0 {
		cn.watcher.backlogBytes.Add(int64(-cost))
		cn.cfg.Memory.Give(cost)
	}
}

// releasePiece frees a chunk of the outbound buffer after it was written or dropped.
func (cn *conn) releasePiece(piece *backlog.Piece) {
	cn.releaseOutputMemory(piece.Cost())
	piece.Return()
}

// mayQueue reports whether n more bytes may be queued for the peer, given the current size of its queue in bytes. Called
// with out.mu held.
func (cn *conn) mayQueue(queued, n int64) bool {
	overBudget := cn.out.overBudget
	cn.out.overBudget = false
	switch {
	case queued+n > int64(cn.cfg.HardLimit):
		return false
	case !overBudget:
		return true
	}
	w, limit := cn.watcher, cn.watcher.memory.Limit()
	if w.excessBacklog() > 0 {
		select {
		case w.backlogExceeded <- struct{}{}:
		default: // already signaled
		}
	}
	// A large message is still accepted for a peer that has read nearly all earlier output.
	if queued+n <= int64(cn.cfg.SoftLimit) || queued <= guaranteedBacklog && (w.excessBacklog() <= 0 || w.memory.Used() <= limit+limit/4) {
		return true
	}
	cn.stats.MemoryRefused.Add(1)
	return false
}

// dropOverflow disconnects a peer whose outbound queue would exceed its limit, and returns ErrOverflow.
func (cn *conn) dropOverflow() error {
	cn.stats.Overflows.Add(1)
	cn.fail(ErrOverflow)
	return ErrOverflow
}

// excessBacklog returns by how many bytes the outbound queues of all connections exceed a quarter of the memory budget. It returns
// 0 unless the budget is used up.
func (w *watcher) excessBacklog() int64 {
	if !budgetExhausted(w.memory) {
		return 0
	}
	return w.backlogBytes.Load() - w.memory.Limit()/4
}

// stalledReaderGrace is how long a peer must have read nothing before it may be disconnected to free the memory of its
// outbound queue. A peer that is reading makes some progress within this time.
const stalledReaderGrace = 50 * time.Millisecond

// dropLargestBacklogs disconnects peers that read nothing, starting with the largest outbound queue, until all queues together are within
// their limit.
func (w *watcher) dropLargestBacklogs(stop chan struct{}) {
	began := monotonic()
	w.clock.Store(began)
	select {
	case <-stop:
		return
	case <-time.After(stalledReaderGrace):
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	excess := w.excessBacklog()
	if excess <= 0 {
		return
	}
	var slow []*conn
	for p := range w.conns {
		since := p.writeSince.Load()
		switch queued := p.out.queued.Load(); {
		case p.failure.Load() != nil: // already closing, which will free its queue
			excess -= queued
		case queued > guaranteedBacklog && since != 0 && since < began:
			slow = append(slow, p)
		}
	}
	slices.SortFunc(slow, func(a, b *conn) int { return cmp.Compare(b.out.queued.Load(), a.out.queued.Load()) })
	for _, p := range slow {
		if excess <= 0 {
			return
		}
		excess -= p.out.queued.Load()
		p.stats.MemoryRefused.Add(1)
		_ = p.dropOverflow()
	}
}
