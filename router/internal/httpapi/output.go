package httpapi

import (
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

const (
	// writeChunk is the size of the largest write of a response. Writing in chunks shows whether a client is still reading.
	writeChunk = 64 << 10
	// responseBufferSize is how many bytes net/http is sure to send with one system call.
	responseBufferSize = 4000
	// stallTime is how long the write of one chunk may block before the client is considered stalled.
	stallTime = 250 * time.Millisecond
	// interruptGrace is the time that an interrupted write gets to finish, so that the stream of a client that still reads
	// ends cleanly.
	interruptGrace = 20 * time.Millisecond
)

// output writes an HTTP response. Other goroutines can check whether a write is stalled, and interrupt it.
type output struct {
	w http.ResponseWriter
	r *transport.Request
	// partial is true while only a part of a text has been written. Only the request's goroutine uses it.
	partial bool
	// timedOut is true once a write has missed its deadline. Only the request's goroutine uses it.
	timedOut bool

	mu             sync.Mutex
	writeStartedAt time.Time // when the current write began; zero between writes
}

// write writes text until ctx ends, and reports whether all was written.
func (o *output) write(ctx context.Context, text []byte) bool {
	for chunk := range slices.Chunk(text, writeChunk) {
		o.r.ExtendAnswer(o.w, len(chunk))
		if !o.trackWrite(ctx, func() error { _, err := o.w.Write(chunk); return err }) {
			return false
		}
		o.partial = true
	}
	o.partial = false
	return true
}

// writeAtOnce writes and flushes blocks of size bytes in total, and reports whether all was written.
func (o *output) writeAtOnce(ctx context.Context, blocks []*budget.Buffer, size int) bool {
	o.r.ExtendAnswer(o.w, size)
	return o.trackWrite(ctx, func() error { return o.r.WriteAtOnce(o.w, blocks) })
}

// breakConnection fails all further writes, so that the response lacks its end and the client sees an error.
func (o *output) breakConnection() {
	_ = http.NewResponseController(o.w).SetWriteDeadline(time.Now().Add(-time.Second))
}

func (o *output) flush(ctx context.Context) bool {
	return o.trackWrite(ctx, http.NewResponseController(o.w).Flush)
}

func (o *output) trackWrite(ctx context.Context, write func() error) bool {
	o.setWriteStart(time.Now())
	defer o.setWriteStart(time.Time{})
	if ctx.Err() != nil {
		return false
	}
	err := write()
	if errors.Is(err, os.ErrDeadlineExceeded) {
		o.timedOut = true
	}
	return err == nil
}

func (o *output) setWriteStart(since time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.writeStartedAt = since
}

// stalled reports whether the client has stopped reading.
func (o *output) stalled() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.writeStartedAt.IsZero() && time.Since(o.writeStartedAt) >= stallTime
}

// interrupt ends a blocked write, by setting a short deadline. Cancel the write's context first.
func (o *output) interrupt() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.writeStartedAt.IsZero() {
		_ = http.NewResponseController(o.w).SetWriteDeadline(time.Now().Add(interruptGrace))
	}
}
