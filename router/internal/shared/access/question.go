package access

import (
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxOptions bounds the options of a question, in bytes.
	maxOptions = 256 << 10
	// maxKeptOptions bounds those that are stored with an answer.
	maxKeptOptions = 512
)

// ErrOptionsTooLarge is why an authorizer was not asked.
var ErrOptionsTooLarge = fmt.Errorf("the options exceed %d bytes, the limit for requests that an authorizer decides", maxOptions)

// Question is a request for an authorizer.
type Question struct {
	By auth.Authorizer
	Request

	options  wamp.Dict
	tooLarge bool
}

// NewQuestion returns a question with copies of the URI and the options. The option match of a
// subscription or registration is that of the request, however often the client has sent it.
func NewQuestion(by auth.Authorizer, r Request, options wamp.Dict) *Question {
	r.URI = strings.Clone(r.URI)
	if len(options.Raw) > maxOptions {
		return &Question{By: by, Request: r, tooLarge: true}
	}
	if len(options.Raw) == 0 {
		options.Format = wamp.MessagePack
	}
	w := wamp.StartDict(options.Format, nil)
	withMatch := r.Match != wamp.Exact
	for key, value := range options.All() {
		if key == "match" {
			withMatch = true
		} else {
			w.Value(key, value)
		}
	}
	if withMatch {
		w.Str("match", r.Match.String())
	}
	return &Question{By: by, Request: r, options: w.Dict()}
}

// keptOptions returns the options that fit in maxKeptOptions.
func (q *Question) keptOptions() wamp.Dict {
	if len(q.options.Raw) <= maxKeptOptions {
		return q.options
	}
	w, left := wamp.StartDict(q.options.Format, nil), maxKeptOptions
	for key, value := range q.options.All() {
		if size := len(key) + len(value.Raw); size <= left {
			w.Value(key, value)
			left -= size
		}
	}
	return w.Dict()
}
