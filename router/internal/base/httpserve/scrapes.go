package httpserve

import (
	"bytes"
	"context"
	"maps"
	"net/http"
	"slices"
	"time"
)

const (
	// maxResponses is how many responses may wait for their readers at once.
	maxResponses = 3
	// fresh is for how long after it was made a response is given to further requests, if it is still being read.
	fresh = time.Second
	// readWithin bounds how long a reader keeps a response in memory.
	readWithin = 30 * time.Second
)

type scrapeHandler struct {
	next http.Handler
	// lock guards responses, and is held while one is made. It is a channel so that a request can give up.
	lock chan struct{}
	// responses are the oldest first. Each has a reader.
	responses []*response
	// freed has an element after a reader has finished.
	freed chan struct{}
}

// response is recorded from the next handler. Only readers changes after that, under the lock.
type response struct {
	variant string
	madeAt  time.Time
	readers int

	header http.Header
	status int
	body   bytes.Buffer
}

func (r *response) Header() http.Header         { return r.header }
func (r *response) WriteHeader(status int)      { r.status = status }
func (r *response) Write(b []byte) (int, error) { return r.body.Write(b) }

// ShareScrapes returns a handler that calls next for one request at a time, and gives the response to all overlapping
// requests that ask for the same format. A request that overlaps with no other one gets a new response.
// The path of the metrics needs no token, and a response takes much memory while it is made.
func ShareScrapes(next http.Handler) http.Handler {
	return &scrapeHandler{next: next, lock: make(chan struct{}, 1), freed: make(chan struct{}, 1)}
}

func (h *scrapeHandler) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r := h.acquire(request)
	if r == nil {
		return
	}
	defer h.release(r)
	// The server clears the deadline after the response. Not every writer has deadlines.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(readWithin))
	maps.Copy(w.Header(), r.header.Clone())
	w.WriteHeader(r.status)
	_, _ = w.Write(r.body.Bytes())
}

// acquire returns the response for a request, or nil if its client has gone.
func (h *scrapeHandler) acquire(request *http.Request) *response {
	variant := request.URL.RawQuery + "\n" + request.Header.Get("Accept") + "\n" + request.Header.Get("Accept-Encoding")
	arrived := time.Now()
	for {
		select {
		case h.lock <- struct{}{}:
		case <-request.Context().Done():
			return nil
		}
		r := h.findOrMake(request, variant, arrived)
		if r != nil {
			return r
		}
		select {
		case <-h.freed:
		case <-time.After(fresh):
		case <-request.Context().Done():
			return nil
		}
	}
}

// findOrMake returns a response with one more reader, or nil if there is no room for another. It releases the lock.
func (h *scrapeHandler) findOrMake(request *http.Request, variant string, arrived time.Time) *response {
	defer func() { <-h.lock }()
	for _, r := range slices.Backward(h.responses) {
		// Stalled readers of one variant leave room for another one.
		crowded := len(h.responses) >= maxResponses-1 && arrived.Sub(r.madeAt) < readWithin
		if r.variant == variant && (arrived.Sub(r.madeAt) < fresh || crowded) {
			r.readers++
			return r
		}
	}
	if len(h.responses) == maxResponses {
		return nil
	}
	r := &response{variant: variant, readers: 1, header: http.Header{}, status: http.StatusOK}
	h.next.ServeHTTP(r, request.WithContext(context.WithoutCancel(request.Context())))
	r.madeAt = time.Now()
	h.responses = append(h.responses, r)
	return r
}

// release ends the use of a response. The requests that waited while it was made are ahead in the queue of the lock.
func (h *scrapeHandler) release(r *response) {
	h.lock <- struct{}{}
	r.readers--
	h.responses = slices.DeleteFunc(h.responses, func(r *response) bool { return r.readers == 0 })
	<-h.lock
	select {
	case h.freed <- struct{}{}:
	default:
	}
}
