package outgoing

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"
)

const (
	// The longest pauses between two attempts to deliver an event: with normal backoff, when Retry-After asks for more, and
	// during a drain.
	maxWebhookBackoff = 30 * time.Second
	maxRetryAfter     = 5 * time.Minute
	maxDrainBackoff   = time.Second
	// pauseAfterStatusGone is how long a URL gets no request after the status 410.
	pauseAfterStatusGone = 5 * time.Minute
	// maxRejections is the number of rejections, such as 400 Bad Request, after which a webhook's event is dropped.
	maxRejections = 3
	// maxDiscarded is how much of a response is read so that its connection can be used again.
	maxDiscarded = 64 << 10
)

// rejectionStatuses are the HTTP statuses with which a receiver objects to the event itself. Standard Webhooks treats them like
// other failures, but retrying such an event until maxAge would block later events.
var rejectionStatuses = []int{
	http.StatusBadRequest, http.StatusConflict, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity,
}

// goneURL records that a URL answered with 410 Gone, and until when it gets no requests.
type goneURL struct {
	url   string
	until time.Time
}

// deliver sends an event until it is accepted, rejected or too old. It returns false if ctx ends first, or if the event must
// return to the queue.
func (w *webhook) deliver(ctx context.Context, e *event) bool {
	pauses, rejected := newBackoff(maxWebhookBackoff), 0
	for ctx.Err() == nil {
		w.logOverflows()
		spec, changed := w.current()
		if w.mustYield(e) {
			return false
		}
		expires := e.at.Add(spec.maxAge)
		if !time.Now().Before(expires) {
			w.expired.Add(1)
			w.logLimit.Warn(w.log, "event dropped: not delivered within maxAge", "topic", e.uri, "publication", e.publication)
			return true
		}
		if gone := w.gone.Load(); gone != nil && gone.url == spec.url && time.Now().Before(gone.until) && !w.draining.Load() {
			pause(ctx, min(time.Until(gone.until), time.Until(expires)), changed)
			continue
		}
		body, err := e.encode("topic")
		if err != nil {
			w.rejected.Add(1)
			w.logLimit.Warn(w.log, "event dropped: it cannot be sent as JSON", "topic", e.uri, "publication", e.publication, "error", err)
			return true
		}
		a := w.send(ctx, spec, e, body)
		w.requests.add(a)
		if a.status == http.StatusGone {
			w.gone.Store(&goneURL{spec.url, time.Now().Add(pauseAfterStatusGone)})
		}
		if slices.Contains(rejectionStatuses, a.status) {
			rejected++
		}
		switch {
		case a.succeeded():
			w.delivered.Add(1)
			return true
		case a.status == http.StatusGone, rejected == maxRejections:
			w.rejected.Add(1)
			w.logLimit.Warn(w.log, "event dropped: rejected by the receiver", "topic", e.uri, "publication", e.publication, "status", a.status)
			return true
		case ctx.Err() != nil:
			return false
		}
		d := min(max(pauses.NextBackOff(), retryAfter(a.header)), maxRetryAfter, time.Until(expires))
		if w.draining.Load() {
			d = min(d, maxDrainBackoff)
		}
		w.logLimit.Warn(w.log, "webhook request failed", "error", a.String(), "retryIn", d.Round(time.Millisecond), "queued", w.queued.Load())
		pause(ctx, d, changed)
	}
	return false
}

func (w *webhook) send(ctx context.Context, spec *webhookSpec, e *event, body []byte) *attempt {
	w.memory.Force(len(body))
	defer w.memory.Give(len(body))
	r := &request{id: strconv.FormatUint(uint64(e.publication), 10), method: spec.method, url: spec.url, header: jsonHeader, body: body, details: e.details}
	return w.client.send(ctx, &spec.target, r, discardBody)
}

func discardBody(response *http.Response) error {
	_, _ = io.CopyN(io.Discard, response.Body, maxDiscarded) // only the status decides whether the delivery succeeded
	return nil
}

func (w *webhook) logOverflows() {
	if total := w.overflowed.Load(); w.overflowsLogged.Swap(total) < total {
		w.logLimit.Warn(w.log, "events dropped: the queue is full (queueLength, limits.memory)", "total", total)
	}
}
