package simulation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// object is a Kubernetes object, or a part of one, as decoded JSON.
type object = map[string]any

// kinds maps each resource of the API server to its kind.
var kinds = map[string]schema.GroupVersionKind{
	"namespaces":               {Version: "v1", Kind: "Namespace"},
	"nodes":                    {Version: "v1", Kind: "Node"},
	"pods":                     {Version: "v1", Kind: "Pod"},
	"services":                 {Version: "v1", Kind: "Service"},
	"serviceaccounts":          {Version: "v1", Kind: "ServiceAccount"},
	"secrets":                  {Version: "v1", Kind: "Secret"},
	"configmaps":               {Version: "v1", Kind: "ConfigMap"},
	"events":                   {Version: "v1", Kind: "Event"},
	"resourcequotas":           {Version: "v1", Kind: "ResourceQuota"},
	"statefulsets":             {Group: "apps", Version: "v1", Kind: "StatefulSet"},
	"controllerrevisions":      {Group: "apps", Version: "v1", Kind: "ControllerRevision"},
	"poddisruptionbudgets":     {Group: "policy", Version: "v1", Kind: "PodDisruptionBudget"},
	"networkpolicies":          {Group: "networking.k8s.io", Version: "v1", Kind: "NetworkPolicy"},
	"leases":                   {Group: "coordination.k8s.io", Version: "v1", Kind: "Lease"},
	"selfsubjectaccessreviews": {Group: "authorization.k8s.io", Version: "v1", Kind: "SelfSubjectAccessReview"},
	"certificates":             {Group: "cert-manager.io", Version: "v1", Kind: "Certificate"},
	"wampclusters":             {Group: "wamp-operator.io", Version: "v1alpha1", Kind: "WampCluster"},
	"wamprealms":               {Group: "wamp-operator.io", Version: "v1alpha1", Kind: "WampRealm"},
	"wampprocedures":           {Group: "wamp-operator.io", Version: "v1alpha1", Kind: "WampProcedure"},
	"wampservices":             {Group: "wamp-operator.io", Version: "v1alpha1", Kind: "WampService"},
}

// namespace is the namespace of all simulated objects.
const namespace = "shop"

type key struct{ resource, name string }

// store holds the objects of the API server, and sends their changes to the watches.
type store struct {
	objects map[key][]byte
	// version is the latest resourceVersion.
	version int
	watches []*watch
}

// watch follows one object, or all objects of a resource if the name is empty.
type watch struct {
	key
	*stream
	metadataOnly bool
}

func (w *watch) notify(change string, data []byte) {
	if w.metadataOnly {
		data = metadataOf(data)
	}
	w.send(fmt.Appendf(nil, "{\"type\":%q,\"object\":%s}\n", change, data))
}

// change creates or changes an object, and returns the result. An edit that changes nothing keeps the resourceVersion.
func (s *store) change(k key, edit func(object)) []byte {
	stored, exists := s.objects[k]
	if !exists {
		stored = encode(object{"metadata": object{"name": k.name, "uid": fmt.Sprint("uid-", s.version), "creationTimestamp": timestamp(time.Now())}})
	}
	before := decode[object](stored)
	after := decode[object](stored)
	edit(after)
	after["apiVersion"], after["kind"] = kinds[k.resource].ToAPIVersionAndKind()
	metadata := after["metadata"].(object)
	if k.resource != "namespaces" {
		metadata["namespace"] = namespace
	}
	if bytes.Equal(encode(after), stored) {
		return stored
	}
	if !reflect.DeepEqual(before["spec"], after["spec"]) {
		generation, _ := metadata["generation"].(float64)
		metadata["generation"] = generation + 1
	}
	s.version++
	metadata["resourceVersion"] = strconv.Itoa(s.version)
	s.objects[k] = encode(after)
	if exists {
		s.notify(k, "MODIFIED")
	} else {
		s.notify(k, "ADDED")
	}
	return s.objects[k]
}

// patch applies a value as a JSON merge patch, and creates the object if it is missing.
func (s *store) patch(k key, value any) []byte {
	return s.change(k, func(o object) { merge(o, toObject(value)) })
}

// replace sets a top-level field of an object, such as its spec.
func (s *store) replace(k key, field string, value any) {
	s.change(k, func(o object) { o[field] = toObject(value) })
}

func (s *store) remove(k key) {
	if s.objects[k] != nil {
		s.version++
		s.notify(k, "DELETED")
		delete(s.objects, k)
	}
}

func (s *store) notify(k key, change string) {
	s.watches = slices.DeleteFunc(s.watches, (*watch).isClosed)
	for _, w := range s.watches {
		if w.resource == k.resource && (w.name == "" || w.name == k.name) {
			w.notify(change, s.objects[k])
		}
	}
}

// list returns the objects that a key selects, sorted by name. An empty name selects all objects of the resource.
func (s *store) list(selector key) (found [][]byte) {
	byName := map[string][]byte{}
	for k, data := range s.objects {
		if k.resource == selector.resource && (selector.name == "" || selector.name == k.name) {
			byName[k.name] = data
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		found = append(found, byName[name])
	}
	return found
}

// merge applies a JSON merge patch to target.
func merge(target, patch object) {
	for name, value := range patch {
		nested, isObject := value.(object)
		switch {
		case value == nil:
			delete(target, name)
		case isObject:
			if _, exists := target[name].(object); !exists {
				target[name] = object{}
			}
			merge(target[name].(object), nested)
		default:
			target[name] = value
		}
	}
}

// prune removes the fields from target that a field manager applied last time and has omitted now.
func prune(target, last, next object) {
	for name, value := range last {
		lastNested, wasObject := value.(object)
		nested, isObject := target[name].(object)
		if wasObject && isObject {
			nextNested, _ := next[name].(object)
			prune(nested, lastNested, nextNested)
		}
		if next[name] == nil && len(nested) == 0 {
			delete(target, name)
		}
	}
}

func metadataOf(data []byte) []byte {
	parts := decode[struct{ Metadata json.RawMessage }](data)
	return encode(object{"apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadata", "metadata": parts.Metadata})
}

func timestamp(at time.Time) string { return at.UTC().Format(time.RFC3339) }

func toObject(value any) object { return decode[object](encode(value)) }

func encode(value any) []byte {
	data, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return data
}

// decode unmarshals JSON into a T, and panics on an error. It returns the zero value for empty data.
func decode[T any](data []byte) (value T) {
	if len(data) == 0 {
		return value
	}
	err := json.Unmarshal(data, &value)
	if err != nil {
		panic(fmt.Sprintf("decoding %q: %v", data, err))
	}
	return value
}
