package httpapi

import (
	"context"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// request holds the state of one request to the HTTP API while it is served.
type request struct {
	server    *Server
	realm     *Realm
	w         http.ResponseWriter
	r         *transport.Request
	uri       string // from the path; empty in Crossbar.io's format, where the URI is in the body
	operation *operation

	exchange   *exchange
	stream     *stream        // nil unless the request is for events
	subscriber *broker.Client // nil unless the request is for events
	caller     *dealer.Client // nil unless the request is a call that is not streamed
	results    *resultStream  // nil unless the request is a streamed call
	session    *session.Session
	// longLived is true for a stream or a batch of CloudEvents. Like a WAMP session, such a request ends when it is killed
	// or its token expires.
	longLived bool

	// ctx is canceled when the client disconnects, or by request.end with a cause.
	ctx              context.Context
	cancel           context.CancelCauseFunc
	output           output
	responseMemory   responseReservation
	bodyReleaseFuncs []func() // free the memory of the request body
}

func (q *request) serve() {
	if q.server.cfg.Stopping() {
		q.w.Header().Set("Connection", "close")
	}
	q.normalizeWebhookHeaders()
	if why := q.r.AllowOrigin(q.w); why != "" {
		q.refuse(http.StatusForbidden, wamp.ErrNotAuthorized, why)
		return
	}
	if q.operation == nil {
		q.refuse(http.StatusNotFound, wamp.ErrInvalidURI, "there is no such path: use /REALM/call/URI, /REALM/publish/URI or /REALM/events/URI")
		return
	}
	methods := q.operation.methods
	switch {
	case q.r.Method == http.MethodOptions:
		h := q.w.Header()
		h.Set("Allow", methods)
		h.Set("Access-Control-Allow-Methods", methods)
		h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Last-Event-ID, traceparent, tracestate, baggage")
		h.Set("Access-Control-Max-Age", "600")
		q.allowSender()
		q.w.WriteHeader(http.StatusNoContent)
		return
	case !slices.Contains(strings.Split(methods, ", "), q.r.Method):
		q.w.Header().Set("Allow", methods)
		use := "use GET"
		if q.operation.field != "" {
			use = "use POST, with the arguments as JSON in the body"
		}
		q.refuse(http.StatusMethodNotAllowed, wamp.ErrInvalidArgument, "the method "+q.r.Method+" is not supported here: "+use)
		return
	}
	if why := unsupportedType(q.r.Header.Get("Content-Type")); why != "" && q.eventMode() == ordinaryMode && !q.acceptsText() {
		q.refuse(http.StatusUnsupportedMediaType, wamp.ErrInvalidArgument, why)
		return
	}
	credentials, why := q.credentials()
	if why != "" {
		q.refuse(http.StatusBadRequest, wamp.ErrInvalidArgument, why)
		return
	}
	q.open(q.asksForStream())
	defer q.close()
	in := q.read(credentials)
	if in == nil {
		return
	}
	if expires := q.session.Identity.Expires; q.longLived && !expires.IsZero() {
		defer time.AfterFunc(time.Until(expires), func() { q.end(errRevoked) }).Stop()
	}
	q.operation.run(q, in)
}

// open creates the session of the request.
func (q *request) open(streamed bool) {
	q.ctx, q.cancel = context.WithCancelCause(q.r.Context())
	sessionCtx := q.ctx
	if q.operation.action == auth.Publish {
		sessionCtx = q.detachFromClient()
	}
	q.responseMemory = responseReservation{pool: &q.server.responseBudget, stalled: q.output.stalled, drop: q.end}
	q.exchange = &exchange{info: q.r.Info(), responseMemory: &q.responseMemory, answers: make(chan *answer, 1)}
	q.longLived = streamed || q.operation.stream || q.operation.action == auth.Publish && q.eventMode() == batchMode
	var conn session.Conn = q.exchange
	if q.operation.stream {
		q.stream = newStream(q.exchange, q.uri, &q.server.cfg, q.end)
		conn = q.stream
	}
	if streamed {
		q.results = newResultStream(q.exchange, &q.server.cfg, q.end)
		conn = q.results
	}
	q.session = session.NewRequest(sessionCtx, q.server.cfg.Sessions, conn)
	q.session.Announce(session.SubscriberRevocation)
}

// detachFromClient returns a context that ends with q.cancel, but not when the client closes its connection. A publication
// takes effect in that case too, so the wait for its authorizer must go on.
func (q *request) detachFromClient() context.Context {
	detached, cancelDetached := context.WithCancelCause(context.WithoutCancel(q.ctx))
	cancelRequest := q.cancel
	q.cancel = func(cause error) {
		cancelRequest(cause)
		cancelDetached(cause)
	}
	return detached
}

func (q *request) close() {
	q.reportDrop()
	q.realm.admitted.remove(q)
	q.releaseBody()
	q.responseMemory.close()
	q.cancel(nil)
}

// read authenticates the request, and returns its parsed body. It returns nil after writing an error response.
func (q *request) read(c *Credentials) *input {
	signed := c.verifier != nil
	if !signed && !q.admit(c) { // authenticate before a large body is read
		return nil
	}
	body, ok := q.readBody(signed)
	if !ok {
		return nil
	}
	in, err := q.parse(body)
	if signed {
		c.body, c.action, c.uri = body, q.operation.action, q.uri
		if err == nil {
			c.uri = in.uri
		}
		ok = q.admit(c)
		c.body, c.uri = nil, ""
	}
	switch {
	case !ok:
	case err != nil:
		q.refuse(http.StatusBadRequest, wamp.ErrInvalidArgument, err.Error())
	case errors.Is(context.Cause(q.ctx), errRevoked):
		q.refuse(http.StatusForbidden, wamp.ErrNotAuthorized, errRevoked.Error())
	default:
		if q.operation.field == "" {
			q.releaseBody()
		} else {
			q.logMisplacedOptions(in)
		}
		return in
	}
	return nil
}

// unsupportedType returns the reason why contentType is refused, or "" if it is accepted. The content type of forms is
// accepted, because curl labels JSON with it by default.
func unsupportedType(contentType string) string {
	if contentType == "" {
		return ""
	}
	kind, parameters, _ := mime.ParseMediaType(contentType) // despite its error, it returns the type of "application/json; utf-8"
	charset := strings.ToLower(parameters["charset"])
	switch {
	case kind != "application/json" && kind != "application/cloudevents+json" && kind != "application/x-www-form-urlencoded":
		return fmt.Sprintf("the Content-Type %q is not supported: send JSON as application/json", contentType)
	case charset != "" && charset != "utf-8" && charset != "utf8":
		return fmt.Sprintf("the charset %q is not supported: send JSON in UTF-8", charset)
	}
	return ""
}

// admit authenticates the request and applies the rate limit. It returns false after writing an error response.
func (q *request) admit(c *Credentials) bool {
	ctx, cancel := context.WithTimeout(q.r.Context(), q.server.cfg.Sessions.HandshakeTimeout)
	defer cancel()
	rules := q.realm.Access.Load()
	if refusal := q.server.cfg.Admit(ctx, q.session, q.realm, c); refusal != nil {
		q.refuseClient(refusal)
		return false
	}
	if wait := q.server.rateLimit.take(q.session, q.exchange.info.Peer); wait > 0 {
		if limitedByAddress(q.session) {
			q.r.WarnOfSharedAddress("limits.messagesPerSecond")
		}
		q.retryAfter(wait)
		q.refuse(http.StatusTooManyRequests, wamp.ErrUnavailable, "too many requests (limits.messagesPerSecond): send the next one later")
		return false
	}
	if q.stream != nil {
		q.subscriber = q.realm.Broker.JoinHTTP(q.session)
	}
	q.realm.admitted.add(q)
	// If the access rules have just changed, a concurrent Realm.Recheck of the open requests may have missed this request.
	if q.realm.Access.Load() != rules || !rules.HTTP() {
		q.recheck()
	}
	return true
}

// wait waits for the dealer's or broker's answer to the request. It returns nil if the client has disconnected. It also
// returns nil, after writing an error response, if the router stops or cancels the request.
func (q *request) wait() *answer {
	q.exchange.via.Flush()
	select {
	case a := <-q.exchange.answers:
		return a
	case <-q.ctx.Done():
		if q.r.Context().Err() != nil {
			return q.answerAfterClose()
		}
		q.refuse(http.StatusBadGateway, wamp.ErrCanceled, context.Cause(q.ctx).Error())
		return nil
	case <-q.server.stop:
		return q.answerAtStop()
	}
}

// answerAfterClose returns the answer that has already arrived for a client that has closed its connection, or nil. After a
// half-close the client still reads, and net/http sends it an empty 200 by default. That is right for a publication, which
// still takes effect. A call is canceled, so it gets an error response.
func (q *request) answerAfterClose() *answer {
	select {
	case a := <-q.exchange.answers:
		return a
	default:
	}
	if q.caller != nil {
		q.refuse(http.StatusBadGateway, wamp.ErrCanceled, "the call was canceled because the client closed its side of the connection")
	}
	return nil
}

// answerAtStop is called when a stopping router's drain times out. It returns the request's answer if that has arrived, or
// else writes a 503 response and returns nil. A call that still waits for a callee is refused as not executed.
func (q *request) answerAtStop() *answer {
	if q.caller != nil {
		q.caller.RefuseWaitingCalls(stoppingText)
	}
	q.session.AwaitDeferred()
	select {
	case a := <-q.exchange.answers:
		if a.error != wamp.ErrUnavailable {
			return a
		}
		q.retryAfter(time.Second)
		q.answer(http.StatusServiceUnavailable, errorParts(a.error, a.payload)...) // 503 even for a request in Crossbar.io's format
	default:
		q.refuse(http.StatusServiceUnavailable, wamp.ErrCanceled, errStopped.Error())
	}
	return nil
}

// withTrace returns options with the W3C Trace Context headers of h added, so that callees and subscribers receive them.
func withTrace(options wamp.Dict, h http.Header) wamp.Dict {
	if h.Get("Traceparent") == "" {
		return options
	}
	w := wamp.StartDict(wamp.JSON, nil)
	for key, value := range options.All() {
		if key != "traceparent" && key != "tracestate" {
			w.Value(key, value)
		}
	}
	w.Str("traceparent", strings.ToValidUTF8(h.Get("Traceparent"), "?"))
	if state := h.Values("Tracestate"); len(state) > 0 {
		w.Str("tracestate", strings.ToValidUTF8(strings.Join(state, ","), "?"))
	}
	return w.Dict()
}

// withOptionEnabled returns a copy of options in which the named option is true.
func withOptionEnabled(options wamp.Dict, name string) wamp.Dict {
	w := wamp.StartDict(wamp.JSON, nil)
	for key, value := range options.All() {
		if key != name {
			w.Value(key, value)
		}
	}
	w.Bool(name, true)
	return w.Dict()
}

// startCall passes the call to the dealer, and frees the memory of the request body.
func (q *request) startCall(in *input) *dealer.Client {
	caller := q.realm.Dealer.Join(q.session)
	m := &wamp.Message{Type: wamp.Call, Request: 1, URI: in.uri, Dict: withTrace(in.options, q.r.Header), Payload: in.payload}
	q.session.Handling(m)
	caller.Call(m)
	// Drop all references to the body: the dealer has made its own copies, and the answer may take long.
	*in, *m = input{}, wamp.Message{}
	q.session.Handling(m)
	caller.Forget()
	q.releaseBody()
	return caller
}

func (q *request) call(in *input) {
	q.realm.openCalls.Add(1)
	defer q.realm.openCalls.Add(-1)
	if q.results != nil {
		if q.streamCall(in) {
			q.server.results.Add(1)
		} else {
			q.server.failures.Add(1)
		}
		return
	}
	q.caller = q.startCall(in)
	a := q.wait()
	if a == nil {
		q.caller.Leave() // interrupts the callee
		q.server.failures.Add(1)
		return
	}
	if a.error != "" {
		q.server.failures.Add(1)
		q.fail(a)
		return
	}
	q.server.results.Add(1)
	if q.eventMode() == binaryMode {
		q.replyWithEvent(a.payload)
		return
	}
	parts := resultParts(a.payload)
	q.answer(http.StatusOK, parts[:]...)
}

func (q *request) publish(in *input) {
	mode := q.eventMode()
	if mode == batchMode && !q.crossbarWebhook() {
		q.publishBatch(in)
		return
	}
	switch a := q.publishOne(in); {
	case a == nil:
	case q.crossbarWebhook():
		q.acceptWebhook()
	case mode == binaryMode:
		q.acknowledge()
	default:
		q.answer(http.StatusOK, fmt.Appendf(nil, `{"id":%d}`, a.id))
	}
}

// publishOne publishes one event, and returns the broker's acknowledgement. It returns nil after writing an error response,
// or if the client has disconnected.
func (q *request) publishOne(in *input) *answer {
	options := withOptionEnabled(in.options, "acknowledge")
	m := &wamp.Message{Type: wamp.Publish, Request: 1, URI: in.uri, Dict: withTrace(options, q.r.Header), Payload: in.payload}
	q.session.Handling(m)
	q.realm.Broker.JoinHTTP(q.session).Publish(m)
	switch a := q.wait(); {
	case a == nil:
	case a.error != "":
		q.fail(a)
	default:
		return a
	}
	return nil
}
