package outgoing

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// statusErrors maps the status of an HTTP service's response to a WAMP error URI. docs/http.md has the same table.
var statusErrors = map[int]string{
	http.StatusBadRequest:            wamp.ErrInvalidArgument,
	http.StatusUnprocessableEntity:   wamp.ErrInvalidArgument,
	http.StatusUnauthorized:          wamp.ErrNotAuthorized,
	http.StatusForbidden:             wamp.ErrNotAuthorized,
	http.StatusRequestEntityTooLarge: wamp.ErrPayloadSizeExceeded,
	http.StatusRequestTimeout:        wamp.ErrTimeout,
	http.StatusGatewayTimeout:        wamp.ErrTimeout,
	http.StatusTooManyRequests:       wamp.ErrUnavailable,
	http.StatusServiceUnavailable:    wamp.ErrUnavailable,
	http.StatusBadGateway:            wamp.ErrNetworkFailure,
}

// jsonFormat implements v1alpha1.FormatJSON.
type jsonFormat struct{}

func (jsonFormat) request(t *target, call *message) (*request, error) {
	body, err := call.encode("procedure")
	return &request{method: t.method, url: t.url, header: jsonHeader, body: body}, err
}

func (jsonFormat) answer(a *attempt, body []byte) answer {
	body = bytes.TrimSpace(bytes.TrimPrefix(body, []byte("\ufeff")))
	if !a.succeeded() {
		if named, ok := namedError(body); ok {
			return named
		}
		text := fmt.Sprintf("the HTTP service answered with the status %d", a.status)
		payload := wamp.MustPayload(wamp.JSON, []any{text}, map[string]any{"status": a.status})
		return answer{error: cmp.Or(statusErrors[a.status], wamp.ErrRuntime), payload: payload}
	}
	if len(body) == 0 {
		return answer{}
	}
	// Validate args too: it is nested one level deeper than body, and may exceed the depth limit.
	args := slices.Concat([]byte("["), body, []byte("]"))
	for _, text := range [][]byte{body, args} {
		if _, err := wamp.ParseValue(wamp.JSON, text); err != nil {
			return failure(wamp.ErrRuntime, "the response of the HTTP service is not valid JSON: %v", err)
		}
	}
	return answer{payload: wamp.Payload{Format: wamp.JSON, Args: args}}
}

// namedError parses a response body of the form {"error": URI, "args": […], "kwargs": {…}}, and reports whether body has
// that form. The URI must contain a dot, since many frameworks put a word such as Forbidden in that field.
func namedError(body []byte) (answer, bool) {
	value, err := wamp.ParseValue(wamp.JSON, body)
	if err != nil {
		return answer{}, false
	}
	fields, _ := value.Dict()
	uri, _ := fields.Str("error")
	if !strings.Contains(uri, ".") || (wamp.URILimits{}).Check(uri, wamp.Exact) != nil {
		return answer{}, false
	}
	payload := wamp.Payload{Format: wamp.JSON, Args: []byte("[]")}
	for key, field := range fields.All() {
		if _, ok := field.Elements(); ok && key == "args" {
			payload.Args = field.Raw
		}
		if _, ok := field.Dict(); ok && key == "kwargs" {
			payload.Kwargs = field.Raw
		}
	}
	return answer{error: uri, payload: payload}, true
}
