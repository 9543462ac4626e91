package httpapi

import (
	"errors"
	"net/http"
	"slices"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// parsesLikeCrossbar reports whether the request body is parsed as tolerantly as the HTTP bridge of Crossbar.io parses it.
func (req *request) parsesLikeCrossbar() bool {
	return req.uri == "" && req.realm.Access.Load().Crossbar()
}

// ignoredByCrossbar reports whether Crossbar.io ignores a field of the request body: an unknown field, or a value that is
// falsy in Python, such as the [] that PHP writes for an empty dictionary. "procedure" and "topic" are never ignored, so
// that a signed call cannot be replayed as a publication.
func ignoredByCrossbar(key string, value wamp.Value) bool {
	switch key {
	case "procedure", "topic":
		return false
	case "args", "kwargs", "options":
		if !value.Scalar() {
			return empty(value.Raw)
		}
		return slices.ContainsFunc([]string{`""`, "0", "false"}, func(text string) bool { return text == string(value.Raw) })
	}
	return true
}

var audienceOptions = []string{"eligible", "eligible_authid", "eligible_authrole", "exclude", "exclude_authid", "exclude_authrole"}

// withAudienceLists returns a copy of options in which each eligible* or exclude* option with a single value is wrapped in a
// list.
func withAudienceLists(options wamp.Dict) wamp.Dict {
	w := wamp.StartDict(wamp.JSON, nil)
	for key, value := range options.All() {
		if slices.Contains(audienceOptions, key) && value.Scalar() && !value.IsNull() {
			value.Raw = slices.Concat([]byte("["), value.Raw, []byte("]"))
		}
		w.Value(key, value)
	}
	return w.Dict()
}

// crossbarWebhook reports whether the request is a webhook with format=crossbar, which selects Crossbar.io's format for the
// event and the response.
func (req *request) crossbarWebhook() bool {
	return req.isWebhook() && req.r.URL.Query().Get("format") == "crossbar"
}

// subscribersVerify reports whether the subscribers, not the router, verify a webhook's signature. Crossbar.io verifies only
// GitHub's signatures, so its applications verify other senders themselves, from the headers and the raw body.
func (req *request) subscribersVerify() bool {
	return req.crossbarWebhook() && req.r.URL.Query().Get(webhookParameter) == ""
}

// acceptsText reports whether the request is a webhook whose payload need not be JSON.
func (req *request) acceptsText() bool {
	return req.crossbarWebhook() || req.isWebhook() && req.realm.Access.Load().Crossbar()
}

// textWebhook builds the call or publication for a webhook whose body is passed on as a string.
func (req *request) textWebhook(body []byte) (*input, error) {
	if !utf8.Valid(body) {
		return nil, errors.New("the payload of the webhook is not text in UTF-8")
	}
	args, kwargs := []any{string(body)}, req.webhookKeywords()
	if req.crossbarWebhook() {
		public, _ := kwargs["headers"].(map[string]any)
		headers := map[string]any{"Host": []any{req.r.Host}}
		for name, value := range public {
			headers[http.CanonicalHeaderKey(name)] = []any{value}
		}
		args, kwargs = []any{map[string]any{"body": args[0], "headers": headers}}, nil
	}
	payload, err := wamp.NewPayload(wamp.MessagePack, args, kwargs)
	return &input{uri: req.uri, payload: payload}, err
}

// acceptWebhook responds to a webhook with 202 and "OK", as Crossbar.io does.
func (req *request) acceptWebhook() {
	req.w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	req.respond(http.StatusAccepted, []byte("OK"))
}
