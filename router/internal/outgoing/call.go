package outgoing

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxCallBackoff is the longest backoff between two HTTP requests for one call. If Retry-After asks for more, the call is not
// retried.
const maxCallBackoff = 5 * time.Second

// format converts a WAMP call to an HTTP request, and the HTTP response to the call's answer.
type format interface {
	// request builds the HTTP request for call. The text of an error is sent to the WAMP caller.
	request(t *target, call *message) (*request, error)
	// answer converts a completely read HTTP response to a WAMP result or error.
	answer(a *attempt, body []byte) answer
}

// answer is the WAMP answer to a call: an ERROR if the field error holds a URI, and otherwise a RESULT.
type answer struct {
	error   string
	payload wamp.Payload
	// mayHaveRun is true if the HTTP service may have executed the call, even if error says that the service is unavailable.
	mayHaveRun bool
}

func failure(uri, text string, args ...any) answer {
	return answer{error: uri, payload: textPayload(fmt.Sprintf(text, args...))}
}

func textPayload(text string) wamp.Payload {
	return wamp.MustPayload(wamp.MessagePack, []any{strings.ToValidUTF8(text, "?")}, nil)
}

// call sends a call to the service and returns its answer.
func (c *callee) call(ctx context.Context, call *message) answer {
	spec := c.spec.Load()
	r, err := spec.format.request(&spec.target, call)
	if err != nil {
		return failure(wamp.ErrInvalidArgument, "%v", err)
	}
	r.id, r.details = rand.Text(), call.details
	body := responseBody{limit: spec.maxResponse, memory: c.cfg.Memory}
	defer body.release()
	last, mayHaveRun := c.sendWithRetries(ctx, spec, r, &body)
	result := c.answerTo(ctx, spec, last, body.content)
	result.mayHaveRun = mayHaveRun || last.status == http.StatusServiceUnavailable && !last.declined()
	return result
}

// answerTo converts the last HTTP attempt of a call to a WAMP result or error.
func (c *callee) answerTo(ctx context.Context, spec *serviceSpec, a *attempt, body []byte) answer {
	switch {
	case ctx.Err() != nil:
		return failure(wamp.ErrCanceled, "the call was canceled; the HTTP service may have received it")
	case a.err != nil:
		c.logLimit.Warn(c.log, "request to HTTP service failed", "error", a.String())
		return spec.failureOf(a)
	}
	result := spec.format.answer(a, body)
	if int64(result.payload.Size()) > c.cfg.MessageSize {
		return failure(wamp.ErrPayloadSizeExceeded, "the response of the HTTP service exceeds %d bytes (limits.messageSize)", c.cfg.MessageSize)
	}
	return result
}

// sendWithRetries sends r, and retries it as far as spec allows. It returns the last attempt, and whether the HTTP service
// may have executed an earlier attempt.
func (c *callee) sendWithRetries(ctx context.Context, spec *serviceSpec, r *request, body *responseBody) (last *attempt, mayHaveRun bool) {
	pauses := newBackoff(maxCallBackoff)
	for left := spec.retries; ; left-- {
		a := c.cfg.Client.send(ctx, &spec.target, r, body.read)
		c.requests.add(a)
		if left == 0 || !spec.shouldRetry(a) {
			return a, mayHaveRun
		}
		if asked := retryAfter(a.header); asked > maxCallBackoff || !pause(ctx, max(asked, pauses.NextBackOff()), nil) {
			return a, mayHaveRun
		}
		mayHaveRun = mayHaveRun || !a.declined()
	}
}

// declined reports whether the service did not get the request, or asked for it to be sent later. A 503 alone does not show
// that: proxies and Go's http.TimeoutHandler also send it while the handler is working.
func (a *attempt) declined() bool {
	if a.status == http.StatusServiceUnavailable {
		return a.header.Get("Retry-After") != ""
	}
	return !a.sent || a.status == http.StatusTooManyRequests
}

// shouldRetry reports whether a retry after attempt a is safe and can succeed.
func (s *serviceSpec) shouldRetry(a *attempt) bool {
	switch {
	case a.denied(), errors.Is(a.err, errTooLarge):
		return false
	case a.declined():
		return true
	case a.status == http.StatusBadGateway, a.status == http.StatusServiceUnavailable, a.status == http.StatusGatewayTimeout:
		return s.idempotent
	}
	return s.idempotent && a.err != nil
}

// failureOf returns the WAMP error for an attempt that got no complete response. The error's text names no address, since
// callers may be outside the cluster.
func (s *serviceSpec) failureOf(a *attempt) answer {
	switch {
	case a.denied():
		return failure(wamp.ErrNetworkFailure, "spec.egress of the WampCluster does not allow an address or redirect of the HTTP service: see the router's log")
	case !a.sent:
		return failure(wamp.ErrUnavailable, "cannot connect to the HTTP service: see the router's log")
	case errors.Is(a.err, errTooLarge):
		return failure(wamp.ErrPayloadSizeExceeded, "the response of the HTTP service exceeds %d bytes (http.maxResponseBytes)", s.maxResponse)
	case errors.Is(a.err, errNoMemory):
		return failure(wamp.ErrPayloadSizeExceeded, "%v", errNoMemory)
	case errors.Is(a.err, context.DeadlineExceeded):
		return failure(wamp.ErrTimeout, "the HTTP service did not answer within %v (http.timeout)", s.timeout)
	}
	return failure(wamp.ErrNetworkFailure, "the connection to the HTTP service broke; the call may have run")
}
