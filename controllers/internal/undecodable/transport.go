// Package undecodable keeps one object from making the list of all objects of its kind undecodable.
//
// The API server admits values that the Go types refuse:
//
//   - The schema of quantities admits 1e1.5, which their parser refuses, and 1e-999999999, which occupies the parser for
//     minutes.
//   - Kubernetes 1.34 does not check that a number fits 32 bits, and later versions keep what it has stored.
//   - The format date-time admits more than RFC 3339 as Go reads it.
//
// The fields of our own specs have rules against that. Those in spec.pod cannot have any, because the cost of a rule for
// an unbounded list is too high, and those of a status have none. So Transport removes such values from these two places.
package undecodable

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"

	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// Annotation names a value that Transport has removed from spec.pod, and the remedy. It exists only in the operator's
// memory.
const Annotation = "wamp-operator.io/undecodable"

var resourcePath = regexp.MustCompile(`/apis/wamp-operator\.io/[^/]+/(?:namespaces/[^/]+/)?([^/]+)`)

// Transport removes undecodable values from the objects of this API in the answers of the API server.
type Transport struct{ Next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	answer, err := t.Next.RoundTrip(request)
	match := resourcePath.FindStringSubmatch(request.URL.Path)
	if err != nil || match == nil || !strings.HasPrefix(answer.Header.Get("Content-Type"), "application/json") {
		return answer, err
	}
	if of, known := kinds[match[1]]; known {
		answer.Body = &body{Closer: answer.Body, kind: of, values: json.NewDecoder(answer.Body)}
		answer.ContentLength = -1
	}
	return answer, nil
}

// WrappedRoundTripper lets client-go cancel requests and close idle connections.
func (t Transport) WrappedRoundTripper() http.RoundTripper { return t.Next }

// body passes on one JSON value at a time, as a watch needs.
type body struct {
	io.Closer
	kind   kind
	values *json.Decoder
	rest   bytes.Reader
}

func (b *body) Read(p []byte) (int, error) {
	if b.rest.Len() == 0 {
		var text json.RawMessage
		err := b.values.Decode(&text)
		var value any
		if err == nil && b.kind.mayNeedCleaning(text) && utiljson.Unmarshal(text, &value) == nil && b.kind.clean(value) {
			text, err = json.Marshal(value)
		}
		if err != nil {
			return 0, err
		}
		b.rest.Reset(append(text, '\n'))
	}
	return b.rest.Read(p)
}
