package access

import (
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxOptions is the largest size, in bytes, of the request options that are passed to an authorizer.
	maxOptions = 256 << 10
	// maxKeptOptions is the largest size, in bytes, of the request options that are stored with an authorizer's answer.
	maxKeptOptions = 512
)

// ErrOptionsTooLarge is the Answer.Err for a request whose options are too large to pass to an authorizer.
var ErrOptionsTooLarge = fmt.Errorf("the options exceed %d bytes, the limit for requests that an authorizer decides", maxOptions)

// Question is a client's request, with its options, that an authorizer must decide.
type Question struct {
	By auth.Authorizer
	Request

	options  wamp.Dict
	tooLarge bool
}

// NewQuestion returns a Question with copies of r.URI and options. It sets the option "match" from r.Match, so that the
// authorizer sees the effective value even if the client has sent that key several times.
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

// keptOptions returns the request options to store with the authorizer's answer, for asking again later. It includes only
// the options that fit in maxKeptOptions bytes.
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
