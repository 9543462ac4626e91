package kubeapi

import (
	"encoding/json"
	"fmt"
)

// The operator's field managers for server-side apply: one for owned objects, and one for statuses.
const (
	FieldOwner       = "wamp-operator"
	StatusFieldOwner = "wamp-operator-status"
)

// Convert converts in to a T through JSON, typically from an API type to its apply configuration. It panics if the types are
// incompatible, which is a programming error.
func Convert[T any](in any) *T {
	data, err := json.Marshal(in)
	if err == nil {
		out := new(T)
		if err = json.Unmarshal(data, out); err == nil {
			return out
		}
	}
	panic(fmt.Sprintf("converting %T: %v", in, err))
}
