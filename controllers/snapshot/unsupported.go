package snapshot

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Unsupported is a field or value for which a router refuses a whole snapshot. It is read from the router's
// error, because released routers report nothing else about what they support.
type Unsupported struct {
	path    string // below spec, without the indexes of lists
	unknown bool   // the field is refused with any value
	value   string
	// loaded has the hashes of the documents that the router serves. A value may be refused only in
	// combination with others, so these are exempt.
	loaded map[ObjectKey]string
}

// String names the field. The value may be secret.
func (u Unsupported) String() string {
	switch {
	case u.unknown:
		return "the field spec." + u.path
	case u.value == "":
		return "an empty spec." + u.path
	}
	return "the value of spec." + u.path
}

var (
	// routerProblem matches a config.Problem of any release. Its line number is of no use: the error
	// does not identify the snapshot.
	routerProblem = regexp.MustCompile(`(?m)^\S+:\d+: spec\.([\w.\[\]]+): (?:unknown field|("(?:[^"\\]|\\.)*") is not valid)`)
	listIndex     = regexp.MustCompile(`\[\d+\]`)
)

// AppendUnsupported appends the causes of a router's error that are not known yet.
func (st *Store) AppendUnsupported(known []Unsupported, cluster types.NamespacedName, state v1alpha1.RouterDocumentsState) []Unsupported {
	st.mu.RLock()
	defer st.mu.RUnlock()
	for _, m := range routerProblem.FindAllStringSubmatch(state.Error, -1) {
		u := Unsupported{path: listIndex.ReplaceAllString(m[1], ""), unknown: m[2] == ""}
		u.value, _ = strconv.Unquote(m[2]) // empty for an unknown field
		if p := st.clusters[cluster]; p != nil {
			u.loaded = p.published[state.Hash].documents
		}
		if !slices.ContainsFunc(known, func(k Unsupported) bool { return k.path == u.path && k.unknown == u.unknown && k.value == u.value }) {
			known = append(known, u)
		}
	}
	return known
}

// checkSupported returns an error if a router would refuse the snapshot because of an object.
func checkSupported(all []Unsupported, object client.Object, o *item) error {
	for _, u := range all {
		// Routers ignore unknown fields of procedures and services.
		if u.unknown && o.key.Kind != v1alpha1.KindWampRealm || u.loaded[o.key] == o.hash {
			continue
		}
		if u.occursIn(reflect.ValueOf(object), "spec."+u.path) {
			return fmt.Errorf("a running router does not support %v: change that, or upgrade the routers", u)
		}
	}
	return nil
}

// occursIn reports whether u is at a path of JSON names below v.
func (u Unsupported) occursIn(v reflect.Value, path string) bool {
	if path == "" && u.unknown {
		return !v.IsZero() && (v.Kind() != reflect.Slice || v.Len() > 0)
	}
	switch v = reflect.Indirect(v); {
	case !v.IsValid():
	case path == "" && fmt.Sprint(v) == u.value:
		return true
	case v.Kind() == reflect.Slice:
		for _, element := range v.Seq2() {
			if u.occursIn(element, path) {
				return true
			}
		}
	case v.Kind() == reflect.Struct:
		first, rest, _ := strings.Cut(path, ".")
		for field, value := range v.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name == "" && field.Anonymous && u.occursIn(value, path) || name != "" && name == first && u.occursIn(value, rest) {
				return true
			}
		}
	}
	return false
}
