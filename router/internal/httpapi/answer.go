package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// statuses maps the router's error URIs to HTTP statuses. docs/http.md has the same table.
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

// statusOf returns the HTTP status for an error URI. It returns 422 for an application's error, and 500 for an unlisted URI
// that begins with "wamp.", such as a callee's runtime error.
func statusOf(uri string) int {
	if status, ok := statuses[uri]; ok {
		return status
	}
	if strings.HasPrefix(uri, "wamp.") {
		return http.StatusInternalServerError
	}
	return http.StatusUnprocessableEntity
}

// bodyErrors maps the HTTP status for a request body that could not be read to a WAMP error URI.
var bodyErrors = map[int]string{
	http.StatusBadRequest:            wamp.ErrInvalidArgument,
	http.StatusRequestEntityTooLarge: wamp.ErrPayloadSizeExceeded,
	http.StatusServiceUnavailable:    wamp.ErrUnavailable,
}

// answer writes a JSON response. The body is passed in parts, so that a large payload is not copied.
func (req *request) answer(status int, parts ...[]byte) {
	if req.postponeStream(status) { // the client gets no error
		req.report(wamp.ErrUnavailable, "event stream postponed: "+string(bytes.Join(parts, nil)))
		return
	}
	h := req.w.Header()
	h.Set("Content-Type", "application/json; charset=utf-8")
	h.Set("X-Content-Type-Options", "nosniff")
	req.respond(status, append(parts, []byte("\n"))...)
}

// respond writes a complete response, whose body is the concatenation of parts.
func (req *request) respond(status int, parts ...[]byte) {
	length := 0
	for _, part := range parts {
		length += len(part)
	}
	ctx := req.ctx
	// Write a small response even if the request was canceled, since it may report the reason.
	if ctx == nil || length <= budget.MaxSmallRequest {
		ctx = context.Background()
	}
	h := req.w.Header()
	h.Set("Content-Length", strconv.Itoa(length))
	req.r.LimitAnswer(req.w)
	if req.server.cfg.Stopping() { // the router may have begun to stop while the request was open
		h.Set("Connection", "close")
		defer req.output.flush(ctx) // the router may close its connections as soon as no request is open
	}
	req.w.WriteHeader(status)
	for _, part := range parts {
		if !req.output.write(ctx, part) {
			return
		}
	}
}

// refuse writes an error response with the error URI uri, and text as the error's only argument.
func (req *request) refuse(status int, uri, text string) {
	req.answer(status, errorParts(uri, wamp.MustPayload(wamp.JSON, []any{strings.ToValidUTF8(text, "?")}, nil))...)
}

// refuseClient writes the response for a failed authentication, and asks for the connection to be closed.
func (req *request) refuseClient(r *session.Refusal) {
	status := statusOf(r.URI)
	if status == http.StatusUnprocessableEntity || r.URI == wamp.ErrNoSuchPrincipal { // an error URI that an authenticator chose also means a failed log-in
		status = http.StatusUnauthorized
	}
	h := req.w.Header()
	h.Set("Connection", "close")
	switch status {
	case http.StatusUnauthorized:
		// Do not offer Basic to browsers. They would open a password dialog, and then add the password to other pages'
		// requests too.
		if req.r.Header.Get("Sec-Fetch-Mode") == "" && req.r.Header.Get("Origin") == "" {
			h.Add("WWW-Authenticate", `Basic realm="WAMP", charset="UTF-8"`)
		}
		h.Add("WWW-Authenticate", `Bearer realm="WAMP"`)
	case http.StatusServiceUnavailable:
		req.retryAfter(time.Second)
	}
	req.refuse(status, r.URI, r.Message)
}

// closeInMinority sets "Connection: close" if the request failed because this router is on the minority side of a network
// partition: the call was refused for that reason, or the authorizer gave no decision. The client must reconnect, because a
// load balancer sends only new connections to the majority.
func (req *request) closeInMinority() {
	minority := req.server.cfg.Minority
	lacksAuthorizer := req.authorizerIsDown() && minority != nil && minority()
	if lacksAuthorizer || req.session.RefusedInMinority.Load() {
		req.w.Header().Set("Connection", "close")
	}
}

// fail writes the ERROR of a call or publication as the response. A request in Crossbar.io's format, with the URI in the
// body, gets the status 200, as it would from Crossbar.io.
func (req *request) fail(a *answer) {
	req.closeInMinority()
	status := http.StatusOK
	if req.uri != "" || req.stream != nil || req.results != nil {
		status = statusOf(a.error)
		if a.error == wamp.ErrTimeout && wampext.IsNotExecuted(a.payload) { // the call timed out in the queue (spec.queue), so a retry is safe
			status = http.StatusServiceUnavailable
		}
		if status == http.StatusServiceUnavailable && !req.mayHaveRun(a) {
			req.retryAfter(time.Second)
		}
	}
	req.answer(status, errorParts(a.error, a.payload)...)
}

// mayHaveRun reports whether a call has failed with the URI of a refusal, but from a callee. Its 503 must have no Retry-After,
// which HTTP clients, such as another router, take as leave to repeat the call.
func (req *request) mayHaveRun(a *answer) bool {
	return req.startedCaller.Load() != nil && wampext.IsRefusalURI(a.error) && !wampext.IsNotExecuted(a.payload)
}

func (req *request) retryAfter(d time.Duration) {
	req.w.Header().Set("Retry-After", strconv.Itoa(int((d+time.Second-1)/time.Second)))
}

// The constant fragments of a result's JSON. They are never modified.
var (
	openArgs        = []byte(`{"args":`)
	openKwargs      = []byte(`{"kwargs":`)
	kwargsAfterArgs = []byte(`,"kwargs":`)
	closeResult     = []byte("}")
	argsMember      = []byte(`,"args":`)
	noArgs          = []byte("[]")
	noKwargs        = []byte("{}")
	nullResult      = []byte(`{"args":[null]}`)
)

// resultParts returns the JSON of a result in parts, without allocating; unused parts are empty. As in Crossbar.io, args is
// omitted if there are only kwargs, and is [null] if p is empty.
func resultParts(p wamp.Payload) [5][]byte {
	switch args, kwargs := !empty(p.Args), !empty(p.Kwargs); {
	case args && kwargs:
		return [5][]byte{openArgs, p.Args, kwargsAfterArgs, p.Kwargs, closeResult}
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
	return [][]byte{head, argsMember, orElse(p.Args, noArgs), kwargsAfterArgs, orElse(p.Kwargs, noKwargs), closeResult}
}

// empty reports whether a list or object in JSON is absent or has no elements.
func empty(raw []byte) bool {
	return len(raw) < 2 || len(bytes.TrimSpace(raw[1:len(raw)-1])) == 0
}

func orElse(raw, otherwise []byte) []byte {
	if raw == nil {
		return otherwise
	}
	return raw
}
