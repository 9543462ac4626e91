package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/base/refusals"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// statuses are the HTTP statuses of the errors of a router. docs/http-reference.md has the same table.
var statuses = map[string]int{
	wamp.ErrInvalidURI:                 http.StatusBadRequest,
	wamp.ErrInvalidArgument:            http.StatusBadRequest,
	wamp.ErrProtocolViolation:          http.StatusBadRequest,
	wamp.ErrAuthenticationDenied:       http.StatusUnauthorized,
	wamp.ErrAuthenticationRequired:     http.StatusUnauthorized,
	wamp.ErrNoMatchingAuthMethod:       http.StatusUnauthorized,
	wamp.ErrNotAuthorized:              http.StatusForbidden,
	wamp.ErrOptionNotAllowed:           http.StatusForbidden,
	wamp.ErrOptionDisallowedDiscloseMe: http.StatusForbidden,
	wamp.ErrNoSuchProcedure:            http.StatusNotFound,
	wamp.ErrNoSuchRealm:                http.StatusNotFound,
	wamp.ErrNoSuchSession:              http.StatusNotFound,
	wamp.ErrNoSuchRegistration:         http.StatusNotFound,
	wamp.ErrNoSuchSubscription:         http.StatusNotFound,
	wamp.ErrPayloadSizeExceeded:        http.StatusRequestEntityTooLarge,
	wamp.ErrFeatureNotSupported:        http.StatusNotImplemented,
	wamp.ErrCanceled:                   http.StatusBadGateway,
	wamp.ErrNetworkFailure:             http.StatusBadGateway,
	wamp.ErrUnavailable:                http.StatusServiceUnavailable,
	wamp.ErrNoAvailableCallee:          http.StatusServiceUnavailable,
	wamp.ErrNoEligibleCallee:           http.StatusServiceUnavailable,
	wamp.ErrAuthenticationFailed:       http.StatusServiceUnavailable,
	wamp.ErrAuthorizationFailed:        http.StatusServiceUnavailable,
	wamp.ErrTimeout:                    http.StatusGatewayTimeout,
}

// statusOf returns the status of an error. Errors of applications are 422, and unknown ones that begin
// with wamp., like the runtime error of a callee, 500.
func statusOf(uri string) int {
	if status, ok := statuses[uri]; ok {
		return status
	}
	if strings.HasPrefix(uri, "wamp.") {
		return http.StatusInternalServerError
	}
	return http.StatusUnprocessableEntity
}

// bodyErrors are the errors for bodies that were not read, by status.
var bodyErrors = map[int]string{
	http.StatusBadRequest:            wamp.ErrInvalidArgument,
	http.StatusRequestEntityTooLarge: wamp.ErrPayloadSizeExceeded,
	http.StatusServiceUnavailable:    wamp.ErrUnavailable,
}

// answer writes a JSON text. It has parts, so that a large payload is not copied.
func (q *request) answer(status int, parts ...[]byte) {
	if q.postponeStream(status) {
		return
	}
	h := q.w.Header()
	h.Set("Content-Type", "application/json; charset=utf-8")
	h.Set("X-Content-Type-Options", "nosniff")
	q.respond(status, append(parts, []byte("\n"))...)
}

// respond writes a whole response.
func (q *request) respond(status int, parts ...[]byte) {
	length := 0
	for _, part := range parts {
		length += len(part)
	}
	ctx := q.ctx
	if ctx == nil || length <= budget.Small { // it may report why the request has ended
		ctx = context.Background()
	}
	h := q.w.Header()
	h.Set("Content-Length", strconv.Itoa(length))
	q.r.LimitAnswer(q.w)
	if q.server.cfg.Stopping() { // also if it began to stop while the request was open
		h.Set("Connection", "close")
		defer q.output.flush(ctx) // the router may close its connections as soon as no request is open
	}
	q.w.WriteHeader(status)
	for _, part := range parts {
		if !q.output.write(ctx, part) {
			return
		}
	}
}

// refuse answers with an error of the router.
func (q *request) refuse(status int, uri, text string) {
	q.answer(status, errorParts(uri, wamp.MustPayload(wamp.JSON, []any{strings.ToValidUTF8(text, "?")}, nil))...)
}

// refuseClient answers a client that is not admitted.
func (q *request) refuseClient(r *session.Refusal) {
	status := statusOf(r.URI)
	if status == http.StatusUnprocessableEntity || r.URI == wamp.ErrNoSuchPrincipal { // the error of an authenticator
		status = http.StatusUnauthorized
	}
	h := q.w.Header()
	h.Set("Connection", "close")
	switch status {
	case http.StatusUnauthorized:
		// A browser would open a dialog for a password, and add that to the requests of other pages too.
		if q.r.Header.Get("Sec-Fetch-Mode") == "" && q.r.Header.Get("Origin") == "" {
			h.Add("WWW-Authenticate", `Basic realm="WAMP", charset="UTF-8"`)
		}
		h.Add("WWW-Authenticate", `Bearer realm="WAMP"`)
	case http.StatusServiceUnavailable:
		q.retryAfter(time.Second)
	}
	q.refuse(status, r.URI, r.Message)
}

// closeInMinority closes the connection after the answer if a router without a majority has refused the call, or has got no
// decision from the authorizer. A load balancer sends only new connections to the majority.
func (q *request) closeInMinority() {
	minority := q.server.cfg.Minority
	lacksAuthorizer := q.authorizerIsDown() && minority != nil && minority()
	if lacksAuthorizer || q.exchange.refusedInMinority.Load() {
		q.w.Header().Set("Connection", "close")
	}
}

// fail answers with the ERROR of a call or publication. Crossbar.io answers with the status 200, and so do
// requests in its form.
func (q *request) fail(a *answer) {
	q.closeInMinority()
	status := http.StatusOK
	if q.uri != "" || q.stream != nil || q.results != nil {
		status = statusOf(a.error)
		if a.error == wamp.ErrTimeout && refusals.IsMarked(a.payload) { // spec.queue has refused it, so it can be repeated
			status = http.StatusServiceUnavailable
		}
		if status == http.StatusServiceUnavailable {
			q.retryAfter(time.Second)
		}
	}
	q.answer(status, errorParts(a.error, a.payload)...)
}

func (q *request) retryAfter(d time.Duration) {
	q.w.Header().Set("Retry-After", strconv.Itoa(int((d+time.Second-1)/time.Second)))
}

// The fixed parts of a result. They are never modified.
var (
	openArgs    = []byte(`{"args":`)
	openKwargs  = []byte(`{"kwargs":`)
	thenKwargs  = []byte(`,"kwargs":`)
	closeResult = []byte("}")
	nullResult  = []byte(`{"args":[null]}`)
)

// resultParts returns a result, without allocating; unused parts are empty. As from Crossbar.io it has no args when there
// are only kwargs, and null as its argument when there is nothing.
func resultParts(p wamp.Payload) [5][]byte {
	switch args, kwargs := !empty(p.Args), !empty(p.Kwargs); {
	case args && kwargs:
		return [5][]byte{openArgs, p.Args, thenKwargs, p.Kwargs, closeResult}
	case args:
		return [5][]byte{openArgs, p.Args, closeResult}
	case kwargs:
		return [5][]byte{openKwargs, p.Kwargs, closeResult}
	}
	return [5][]byte{nullResult}
}

func errorParts(uri string, p wamp.Payload) [][]byte {
	d := wamp.StartDict(wamp.JSON, nil)
	d.Str("error", uri)
	head := bytes.TrimSuffix(d.Dict().Raw, []byte("}"))
	return [][]byte{head, []byte(`,"args":`), orElse(p.Args, "[]"), []byte(`,"kwargs":`), orElse(p.Kwargs, "{}"), []byte("}")}
}

// empty reports whether a list or object in JSON is absent or has no elements.
func empty(raw []byte) bool {
	return len(raw) < 2 || len(bytes.TrimSpace(raw[1:len(raw)-1])) == 0
}

func orElse(raw []byte, otherwise string) []byte {
	if raw == nil {
		return []byte(otherwise)
	}
	return raw
}
