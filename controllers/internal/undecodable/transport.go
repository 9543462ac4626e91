// Package undecodable keeps one WampCluster from making the list of all undecodable.
//
// The schema that Kubernetes has for quantities admits 1e1.5, which its parser refuses, and 1e-999999999, which
// occupies the parser for minutes. Our own fields have rules, but those in spec.pod cannot: the cost of a rule
// for an unbounded map is too high.
package undecodable

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// Annotation describes a quantity that Transport has removed. It exists only in the operator's memory.
const Annotation = "wamp-operator.io/invalid-quantity"

const maxLength = 100

var (
	clustersPath = regexp.MustCompile(`/apis/wamp-operator\.io/[^/]+/(namespaces/[^/]+/)?wampclusters(/|$)`)
	hugeExponent = regexp.MustCompile(`[eE][-+]?0*[1-9]\d{3}`)
)

// Transport removes invalid quantities from the WampClusters in the answers of the API server.
type Transport struct{ Next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	answer, err := t.Next.RoundTrip(request)
	if err == nil && clustersPath.MatchString(request.URL.Path) && strings.HasPrefix(answer.Header.Get("Content-Type"), "application/json") {
		answer.Body, answer.ContentLength = &body{Closer: answer.Body, values: json.NewDecoder(answer.Body)}, -1
	}
	return answer, err
}

// WrappedRoundTripper lets client-go cancel requests and close idle connections.
func (t Transport) WrappedRoundTripper() http.RoundTripper { return t.Next }

// body passes on one JSON value at a time, as a watch needs.
type body struct {
	io.Closer
	values *json.Decoder
	rest   bytes.Reader
}

func (b *body) Read(p []byte) (int, error) {
	if b.rest.Len() == 0 {
		var text json.RawMessage
		err := b.values.Decode(&text)
		var value any
		if err == nil && bytes.Contains(text, []byte(`"pod"`)) && utiljson.Unmarshal(text, &value) == nil && clean(value) {
			text, err = json.Marshal(value)
		}
		if err != nil {
			return 0, err
		}
		b.rest.Reset(append(text, '\n'))
	}
	return b.rest.Read(p)
}

// clean reports whether it has changed a WampCluster, a list of them, or an event of a watch.
func clean(value any) (changed bool) {
	object := at[map[string]any](value)
	if object == nil {
		return false
	}
	for _, inner := range append(at[[]any](object, "items"), object["object"]) {
		changed = clean(inner) || changed
	}
	check := func(fields map[string]any, path, name string) {
		if text, ok := fields[name].(string); ok && !valid(text) {
			delete(fields, name)
			problem := fmt.Sprintf("spec.pod.%s.%.100s is %.40q", path, name, text)
			changed = unstructured.SetNestedField(object, problem, "metadata", "annotations", Annotation) == nil
		}
	}
	for _, kind := range []string{"limits", "requests"} {
		list := at[map[string]any](object, "spec", "pod", "resources", kind)
		for _, name := range slices.Sorted(maps.Keys(list)) {
			check(list, "resources."+kind, name)
		}
	}
	for i, variable := range at[[]any](object, "spec", "pod", "env") {
		check(at[map[string]any](variable, "valueFrom", "resourceFieldRef"), fmt.Sprintf("env[%d].valueFrom.resourceFieldRef", i), "divisor")
	}
	return changed
}

// at returns the value at a path, or the zero value.
func at[T any](value any, path ...string) T {
	for _, name := range path {
		fields, _ := value.(map[string]any)
		value = fields[name]
	}
	found, _ := value.(T)
	return found
}

func valid(text string) bool {
	if len(text) > maxLength || hugeExponent.MatchString(text) {
		return false
	}
	_, err := resource.ParseQuantity(text)
	return err == nil
}
