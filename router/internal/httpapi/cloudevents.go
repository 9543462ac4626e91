package httpapi

import (
	"crypto/rand"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file follows "HTTP Protocol Binding" and "HTTP 1.1 Web Hooks" of CloudEvents 1.0.

// eventMode is the CloudEvents content mode of a request. Structured mode needs no value: such a request is handled like any
// other webhook.
type eventMode int

const (
	ordinaryMode eventMode = iota
	binaryMode             // the attributes are headers, and the body is the data
	batchMode              // the body is a list of events
)

const (
	// maxBatch is the most CloudEvents that one batch may contain, as in Azure Event Grid.
	maxBatch = 5000
	// tokenParameter is the query parameter for the bearer token of a sender that cannot set headers.
	tokenParameter = "access_token"
)

func (req *request) isWebhook() bool {
	return req.uri != "" && req.operation != nil && req.operation.field != "" && req.r.URL.RawQuery != "" && req.r.URL.Query().Has(webhookParameter)
}

func (req *request) eventMode() eventMode {
	if !req.isWebhook() {
		return ordinaryMode
	}
	switch kind, _, _ := mime.ParseMediaType(req.r.Header.Get("Content-Type")); {
	case kind == "application/cloudevents-batch+json":
		return batchMode
	case !strings.HasPrefix(kind, "application/cloudevents") && req.r.Header.Get("Ce-Specversion") != "":
		return binaryMode
	}
	return ordinaryMode
}

// normalizeWebhookHeaders makes an incoming webhook look like other requests: it moves an Origin that is only a host name to
// WebHook-Request-Origin, and copies a token from the query to Authorization.
func (req *request) normalizeWebhookHeaders() {
	if !req.isWebhook() {
		return
	}
	h := req.r.Header
	// Azure Event Grid sends its host name in Origin, as CloudEvents 1.0 required. A browser's Origin has a scheme, or is
	// null.
	if origin := h.Get("Origin"); strings.Contains(origin, ".") && !strings.Contains(origin, ":") {
		h.Set("WebHook-Request-Origin", origin)
		h.Del("Origin")
	}
	if token := req.r.URL.Query().Get(tokenParameter); token != "" && h.Get("Authorization") == "" {
		h.Set("Authorization", "Bearer "+token)
	}
}

// allowSender sets the response headers for the CloudEvents validation handshake, with which a webhook's sender asks for
// permission to deliver events.
func (req *request) allowSender() {
	sender := req.r.Header.Get("WebHook-Request-Origin")
	if sender == "" {
		return
	}
	perMinute := "*"
	if rate := req.server.cfg.Rate; rate > 0 {
		perMinute = strconv.Itoa(60 * rate)
	}
	req.w.Header().Set("WebHook-Allowed-Origin", sender)
	req.w.Header().Set("WebHook-Allowed-Rate", perMinute)
}

// decodeAttribute undoes the percent-encoding of a CloudEvents header (Ce-*). Some senders do not encode, so a value that
// cannot be decoded is returned unchanged, as are the values of other headers.
func decodeAttribute(name, value string) string {
	if decoded, err := url.PathUnescape(value); err == nil && strings.HasPrefix(name, "Ce-") && utf8.ValidString(decoded) {
		return decoded
	}
	return value
}

// opaqueData returns the data of a CloudEvent in binary mode as nil, a string or bytes. ok is false if the request is in
// another mode, or if the data is JSON.
func (req *request) opaqueData(body []byte) (data any, ok bool) {
	if req.eventMode() != binaryMode {
		return nil, false
	}
	switch kind, _, _ := mime.ParseMediaType(req.r.Header.Get("Content-Type")); {
	case len(body) == 0:
		return nil, true
	case strings.HasSuffix(kind, "/json") || strings.HasSuffix(kind, "+json"):
		return nil, false
	case kind == "" || kind == "application/x-www-form-urlencoded": // curl's default content type
		_, err := wamp.ParseValue(wamp.JSON, body)
		return body, err != nil
	case (strings.HasPrefix(kind, "text/") || strings.HasSuffix(kind, "xml")) && utf8.Valid(body):
		return string(body), true
	}
	return body, true
}

// splitBatch returns the JSON of each CloudEvent in a batch. args is a JSON list whose only element is the batch.
func splitBatch(args []byte) (events [][]byte, err error) {
	elements, ok := wamp.Value{Format: wamp.JSON, Raw: args[1 : len(args)-1]}.Elements()
	if !ok {
		return nil, errors.New("a batch of CloudEvents has to be a list")
	}
	for event := range elements {
		if _, ok := event.Dict(); !ok || len(events) == maxBatch {
			return nil, fmt.Errorf("a batch of CloudEvents has to be a list of at most %d objects", maxBatch)
		}
		events = append(events, event.Raw)
	}
	return events, nil
}

// publishBatch publishes each CloudEvent of a batch separately, in order and within the sender's rate limit.
func (req *request) publishBatch(in *input) {
	events, err := splitBatch(in.payload.Args)
	if err != nil {
		req.refuse(http.StatusBadRequest, wamp.ErrInvalidArgument, err.Error())
		return
	}
	for i, event := range events {
		if i > 0 && !req.awaitRate() {
			req.refuse(http.StatusServiceUnavailable, wamp.ErrCanceled, fmt.Sprintf("the request ended after %d events of the batch", i))
			return
		}
		in.payload.Args = slices.Concat([]byte("["), event, []byte("]"))
		if req.publishOne(in) == nil {
			return
		}
	}
	req.acknowledge()
}

// awaitRate waits until the rate limit allows the sender another message. It returns false if the request ends or the router
// stops first.
func (req *request) awaitRate() bool {
	for req.ctx.Err() == nil {
		wait := req.server.rateLimit.take(req.session, req.exchange.info.Peer)
		if wait == 0 {
			return true
		}
		select {
		case <-time.After(wait):
		case <-req.ctx.Done():
		case <-req.server.stop:
			return false
		}
	}
	return false
}

// acknowledge responds with 204 and no body. Knative treats a response body that is not a CloudEvent as a failure, and
// retries.
func (req *request) acknowledge() {
	req.respond(http.StatusNoContent)
}

// replyWithEvent responds to a call that arrived as a CloudEvent in binary mode. The response is a CloudEvent with result as
// its data, or 204 if result is empty.
func (req *request) replyWithEvent(result wamp.Payload) {
	if (empty(result.Args) || string(result.Args) == "[null]") && empty(result.Kwargs) {
		req.acknowledge()
		return
	}
	h := req.w.Header()
	h.Set("Ce-Specversion", "1.0")
	h.Set("Ce-Id", rand.Text())
	h.Set("Ce-Source", req.r.URL.EscapedPath())
	h.Set("Ce-Type", url.PathEscape(req.uri)+".result")
	parts := resultParts(result)
	req.answer(http.StatusOK, parts[:]...)
}
