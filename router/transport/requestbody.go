package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
)

// requestBody is the body of an HTTP request, with its reservation in the router's memory budget.
type requestBody struct {
	bytes    []byte
	buffer   *budget.Buffer // holds bytes; nil before the first read
	memory   *budget.Budget
	reserved int
}

// release returns the memory to the budget.
func (b *requestBody) release() { b.memory.Give(b.reserved) }

// recycle is like release, and also lets another request use the memory. Nothing may refer to b.bytes afterwards.
func (b *requestBody) recycle() {
	b.buffer.Free()
	b.release()
}

// read reads a body of at most limit bytes, and one more byte when the body is longer. While there
// is no memory it waits until ctx ends.
func (b *requestBody) read(ctx context.Context, body io.Reader, limit int) error {
	for {
		if len(b.bytes) == cap(b.bytes) {
			size := min(max(2*cap(b.bytes), idleReadBufferSize), limit+1)
			if size == cap(b.bytes) {
				return nil
			}
			if size > busyReadBufferSize {
				if err := b.memory.Acquire(ctx, size-b.reserved); err != nil {
					return errors.Join(ErrNoMemory, err)
				}
				b.reserved = size
			}
			smaller := b.buffer
			b.buffer = budget.NewBuffer(size)
			b.bytes = append(b.buffer.Bytes[:0:size], b.bytes...)
			smaller.Free()
		}
		n, err := body.Read(b.bytes[len(b.bytes):cap(b.bytes)])
		b.bytes = b.bytes[:len(b.bytes)+n]
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// BodyError is why the body of a request was not read.
type BodyError struct {
	// Status is the HTTP status of the answer.
	Status int
	Reason string // a sentence for the client

	size int // the size of the body, if it is too long
}

func (e *BodyError) Error() string { return e.Reason }

// body reads the body of a request, which must arrive within the handshake timeout. The caller must release b. On failure,
// or if the body is empty, it writes an error response and returns a nil b. tooLong is the body's size if that exceeds the
// limit most, and otherwise 0.
func (s *Server) body(w http.ResponseWriter, r *http.Request, most *sizeLimit) (b *requestBody, tooLong int) {
	b, failed := s.readBody(w, r, most)
	switch {
	case failed != nil:
		http.Error(w, failed.Reason, failed.Status)
		return nil, failed.size
	case len(b.bytes) == 0:
		http.Error(w, "The request has no body.", http.StatusBadRequest)
		b.release()
		return nil, 0
	}
	return b, 0
}

// readBody reads the body of a request, which may be empty. On failure it sets response headers, but leaves writing the
// response to the caller.
func (s *Server) readBody(w http.ResponseWriter, r *http.Request, most *sizeLimit) (*requestBody, *BodyError) {
	deadline := time.Now().Add(s.cfg.HandshakeTimeout)
	ctx, cancel := context.WithDeadline(r.Context(), deadline)
	defer cancel()
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(deadline)
	b := &requestBody{memory: s.cfg.Memory}
	var err error
	if r.ContentLength <= int64(most.bytes) { // also true for an unknown length (-1)
		err = b.read(ctx, r.Body, most.bytes)
	}
	tooLong := r.ContentLength > int64(most.bytes) || len(b.bytes) > most.bytes
	if err == nil && !tooLong { // a failure keeps the read deadline, or net/http would wait for the rest of the body
		_ = control.SetReadDeadline(time.Time{})
	}
	_ = control.SetWriteDeadline(time.Now().Add(s.cfg.WriteTimeout)) // the earlier write deadline may have passed during the read
	var failed *BodyError
	switch {
	case errors.Is(err, ErrNoMemory):
		s.Stats.MemoryRefused.Add(1)
		w.Header().Set("Retry-After", "5")
		failed = &BodyError{Status: http.StatusServiceUnavailable, Reason: "This router has no memory left for large messages. Try again later."}
	case err != nil:
		failed = &BodyError{Status: http.StatusBadRequest, Reason: "The body of the request was incomplete or too late."}
	case tooLong:
		s.Stats.Oversizes.Add(1)
		failed = &BodyError{
			Status: http.StatusRequestEntityTooLarge,
			Reason: fmt.Sprintf("The body of the request exceeds the limit of %d bytes (%s).", most.bytes, most.name),
			size:   int(min(max(r.ContentLength, int64(len(b.bytes))), math.MaxInt32)),
		}
	default:
		return b, nil
	}
	w.Header().Set("Connection", "close")
	b.release()
	return nil, failed
}
