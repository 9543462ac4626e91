package snapshot

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Unsupported is a field or value for which a router refuses a whole snapshot.
type Unsupported struct {
	path    string // the field's path under spec, without list indexes
	unknown bool   // true if the router does not support the field at all, whatever its value
	value   string
	// loaded maps each object that the router already serves to the hash of its YAML document. While that hash is unchanged,
	// the object stays accepted even if it contains the refused value, which may be invalid only in combination with other
	// fields.
	loaded map[ObjectKey]string
}

// String describes the unsupported field for a message. It omits the value, which may be secret.
func (u Unsupported) String() string {
	switch {
	case u.unknown:
		return "the field spec." + u.path
	case u.value == "":
		return "an empty spec." + u.path
	}
	return "the value of spec." + u.path
}

var listIndex = regexp.MustCompile(`\[\d+\]`)

// AppendUnsupported appends the fields and values of a spec that a router refuses to the given list, without duplicates.
func (st *Store) AppendUnsupported(known []Unsupported, cluster types.NamespacedName, state v1alpha1.RouterDocumentsState) []Unsupported {
	st.mu.RLock()
	defer st.mu.RUnlock()
	if len(state.RefusedFields) == 0 {
		state.RefusedFields = refusedFieldsInText(state.Error)
	}
	for _, refused := range state.RefusedFields {
		path, inSpec := strings.CutPrefix(refused.Path, "spec.")
		if !inSpec {
			continue
		}
		u := Unsupported{path: listIndex.ReplaceAllString(path, ""), unknown: refused.Unknown, value: refused.Value}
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

// occursIn reports whether v contains the unsupported field or value at path, a dot-separated list of JSON field names.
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
