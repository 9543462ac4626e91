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
	// maxResponses is how many responses to metrics scrapes may be held in memory at once.
	maxResponses = 3
	// responseReuseTTL is how long after its creation a response is also sent to new requests, provided that a client is still
	// reading it.
	responseReuseTTL = time.Second
	// responseReadTimeout is the time that a client has to read a response, which stays in memory meanwhile.
	responseReadTimeout = 30 * time.Second
)

type scrapeHandler struct {
	next http.Handler
	// lock guards responses, and is held while a response is generated. It is a channel so that a canceled request can stop
	// waiting.
	lock chan struct{}
	// responses lists the responses that clients are still reading, oldest first.
	responses []*response
	// freed signals that a client has finished reading a response.
	freed chan struct{}
}

// response is a recorded response of the wrapped handler. After the recording only the field readers changes, under
// scrapeHandler.lock.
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

// ShareScrapes returns a handler that calls next for one request at a time, and sends the response to all overlapping
// requests that ask for the same format. A request without overlap gets a new response. This bounds memory: /metrics needs
// no token, and generating a response takes much memory.
func ShareScrapes(next http.Handler) http.Handler {
	return &scrapeHandler{next: next, lock: make(chan struct{}, 1), freed: make(chan struct{}, 1)}
}

func (h *scrapeHandler) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r := h.acquire(request)
	if r == nil {
		return
	}
	defer h.release(r)
	// The error is ignored, because not every ResponseWriter supports a write deadline. http.Server clears the deadline
	// after the response.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(responseReadTimeout))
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
		case <-time.After(responseReuseTTL):
		case <-request.Context().Done():
			return nil
		}
	}
}

// findOrMake finds or generates the response for a request, and adds a reader to it. It returns nil if it would exceed
// maxResponses. It releases h.lock, which the caller must hold.
func (h *scrapeHandler) findOrMake(request *http.Request, variant string, arrived time.Time) *response {
	defer func() { <-h.lock }()
	for _, r := range slices.Backward(h.responses) {
		// Near maxResponses, reuse older responses too, so that stalled readers of one format leave room for another format.
		crowded := len(h.responses) >= maxResponses-1 && arrived.Sub(r.madeAt) < responseReadTimeout
		if r.variant == variant && (arrived.Sub(r.madeAt) < responseReuseTTL || crowded) {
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

// release removes a reader from r, and drops r after its last reader. Requests that arrived while r was generated are
// already queued for the lock, so they still find r.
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
