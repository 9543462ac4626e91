package addressed

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Refusal is an error of FindProcedure.
type Refusal struct {
	URI, Text string
}

// Answer returns the argument of the result of FindProcedure, given all callees of a URI. If instance is not empty, the
// result has the one callee with that name. Two sessions with a name may be two workers, or one that has reconnected before
// its old session has ended. Neither is chosen then.
func Answer(uri string, callees []Callee, instance string) ([]any, *Refusal) {
	if len(callees) == 0 {
		return nil, &Refusal{wamp.ErrNoSuchProcedure, fmt.Sprintf("no callee has registered %q", uri)}
	}
	if instance != "" {
		callees = slices.DeleteFunc(slices.Clone(callees), func(c Callee) bool { return c.Instance != instance })
		if len(callees) == 0 {
			return nil, &Refusal{wamp.ErrNoAvailableCallee, fmt.Sprintf("no callee of %q is the instance %.256q", uri, instance)}
		}
		if len(callees) > 1 {
			text := fmt.Sprintf("%d callees of %q have the instance name %q: give each worker a name of its own", len(callees), uri, instance)
			return nil, &Refusal{wamp.ErrInvalidArgument, text}
		}
	}
	list := make([]any, len(callees))
	for i, c := range callees {
		list[i] = map[string]any{"session": uint64(c.Session), "instance": c.Instance}
	}
	return list, nil
}
