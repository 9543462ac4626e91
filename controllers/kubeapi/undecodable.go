package kubeapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const maxQuantityLength = 100

var hugeExponent = regexp.MustCompile(`[eE][-+]?0*[1-9]\d{3}`)

// kind holds the name of one of the operator's custom resource kinds, and the decoding check for its status.
type kind struct {
	name string
	// statusesDecode reports whether every status in text can be decoded. text is the JSON of an object, a list or a watch
	// event.
	statusesDecode func(text []byte) bool
}

// kinds maps the plural resource name in an API path to its kind.
var kinds = map[string]kind{
	"wampclusters":   {v1alpha1.KindWampCluster, decodes[statuses[v1alpha1.WampClusterStatus]]},
	"wamprealms":     {v1alpha1.KindWampRealm, decodes[statuses[v1alpha1.WampRealmStatus]]},
	"wampprocedures": {v1alpha1.KindWampProcedure, decodes[statuses[v1alpha1.WampProcedureStatus]]},
	"wampservices":   {v1alpha1.KindWampService, decodes[statuses[v1alpha1.WampServiceStatus]]},
}

// statuses decodes only the status fields of an object, a list or a watch event.
type statuses[Status any] struct {
	Status *Status            `json:"status"`
	Items  []statuses[Status] `json:"items"`
	Object *statuses[Status]  `json:"object"`
}

func decodes[T any](text []byte) bool { return utiljson.Unmarshal(text, new(T)) == nil }

// mayNeedCleaning is a cheap check of whether an API response may contain undecodable values. If it reports false, the
// expensive call of clean is skipped.
func (k kind) mayNeedCleaning(text []byte) bool {
	return k.name == v1alpha1.KindWampCluster && bytes.Contains(text, []byte(`"pod"`)) || !k.statusesDecode(text)
}

// clean removes undecodable values from value, which is an object, a list or a watch event. It reports whether it has
// changed anything.
func (k kind) clean(value any) (changed bool) {
	object := valueAt[map[string]any](value)
	if object == nil {
		return false
	}
	for _, inner := range append(valueAt[[]any](object, "items"), object["object"]) {
		changed = k.clean(inner) || changed
	}
	if object["kind"] != k.name {
		return changed
	}
	// Values removed from a status are not reported to the user, because the operator recomputes the status.
	prune(map[string]any{"status": object["status"]}, "", asJSON(k.statusesDecode), func(string, any) { changed = true })

	pod := valueAt[map[string]any](object, "spec", "pod")
	report := func(problem string) {
		changed = unstructured.SetNestedField(object, problem, "metadata", "annotations", UndecodableAnnotation) == nil
	}
	removeInvalidQuantities(pod, report) // first, because decoding such a quantity could take minutes
	prune(pod, "spec.pod", asJSON(decodes[v1alpha1.PodShape]), func(path string, value any) {
		report(fmt.Sprintf("%.200s is %.40s, which is out of range: write a smaller number", path, fmt.Sprint(value)))
	})
	return changed
}

// asJSON returns a predicate that marshals a value to JSON and calls test with the result.
func asJSON(test func(text []byte) bool) func(value any) bool {
	return func(value any) bool {
		text, err := json.Marshal(value)
		return err == nil && test(text)
	}
}

// prune replaces the invalid leaves of a JSON value with nil, calls removed for each, and returns the result. It modifies
// maps and lists in place.
func prune(value any, path string, valid func(any) bool, removed func(path string, value any)) any {
	if valid(value) {
		return value
	}
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			validField := func(field any) bool { return valid(map[string]any{name: field}) }
			value[name] = prune(value[name], path+"."+name, validField, removed)
		}
	case []any:
		validItem := func(item any) bool { return valid([]any{item}) }
		for i := range value {
			value[i] = prune(value[i], fmt.Sprintf("%s[%d]", path, i), validItem, removed)
		}
	default:
		removed(path, value)
		return nil
	}
	return value
}

// removeInvalidQuantities removes the resource quantities in spec.pod that are invalid or very slow to parse, and calls
// report for each.
func removeInvalidQuantities(pod map[string]any, report func(problem string)) {
	check := func(fields map[string]any, path, name string) {
		if text, ok := fields[name].(string); ok && !isQuantity(text) {
			delete(fields, name)
			report(fmt.Sprintf("spec.pod.%s.%.100s is %.40q: write a quantity such as 500m or 2Gi", path, name, text))
		}
	}
	for _, kind := range []string{"limits", "requests"} {
		list := valueAt[map[string]any](pod, "resources", kind)
		for _, name := range slices.Sorted(maps.Keys(list)) {
			check(list, "resources."+kind, name)
		}
	}
	for i, variable := range valueAt[[]any](pod, "env") {
		check(valueAt[map[string]any](variable, "valueFrom", "resourceFieldRef"), fmt.Sprintf("env[%d].valueFrom.resourceFieldRef", i), "divisor")
	}
}

// valueAt returns the field of a decoded JSON value at path. It returns the zero value if the field is missing or is not a
// T.
func valueAt[T any](value any, path ...string) T {
	for _, name := range path {
		fields, _ := value.(map[string]any)
		value = fields[name]
	}
	found, _ := value.(T)
	return found
}

func isQuantity(text string) bool {
	if len(text) > maxQuantityLength || hugeExponent.MatchString(text) {
		return false
	}
	_, err := resource.ParseQuantity(text)
	return err == nil
}
