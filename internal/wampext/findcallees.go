package wampext

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// AddressedRefusal is the WAMP error URI and message with which a call of FindCalleesProcedure fails.
type AddressedRefusal struct {
	URI, Text string
}

// AddressedAnswer builds the result of FindCalleesProcedure from all callees of uri. If instance is not empty, the result contains only the
// callee with that name. If several sessions have that name, the call is refused: they may be two workers, or one worker
// that has reconnected before its old session has ended.
func AddressedAnswer(uri string, callees []Addressee, instance string) ([]any, *AddressedRefusal) {
	if len(callees) == 0 {
		return nil, &AddressedRefusal{wamp.ErrNoSuchProcedure, fmt.Sprintf("no callee has registered %q", uri)}
	}
	if instance != "" {
		callees = slices.DeleteFunc(slices.Clone(callees), func(c Addressee) bool { return c.Instance != instance })
		if len(callees) == 0 {
			return nil, &AddressedRefusal{wamp.ErrNoAvailableCallee, fmt.Sprintf("no callee of %q is the instance %.256q", uri, instance)}
		}
		if len(callees) > 1 {
			text := fmt.Sprintf("%d callees of %q have the instance name %q: give each worker a name of its own", len(callees), uri, instance)
			return nil, &AddressedRefusal{wamp.ErrInvalidArgument, text}
		}
	}
	list := make([]any, len(callees))
	for i, c := range callees {
		list[i] = map[string]any{"session": uint64(c.Session), "instance": c.Instance}
	}
	return list, nil
}
