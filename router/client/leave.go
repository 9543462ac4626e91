package client

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// leaveProcedure is the meta procedure that requests a handover. It returns when standbys have taken over all procedures
	// for which the session was active, or at once if there is no standby.
	leaveProcedure = "wamp.service.leave"
	// leaveFeature is the dealer feature in WELCOME by which a router announces support for leaveProcedure.
	leaveFeature = "service_leave"
)

// hasDealerFeature reports whether the details of WELCOME announce a feature of the dealer.
func hasDealerFeature(details wamp.Dict, feature string) bool {
	for _, key := range []string{"roles", "dealer", "features"} {
		value, _ := details.Get(key)
		details, _ = value.Dict()
	}
	has, _ := details.Bool(feature)
	return has
}

// handOver asks the router to make a standby the active callee in place of this client, and waits until the standby has
// taken over. The client keeps accepting calls meanwhile, so that short calls need not wait while it finishes a long one.
// Errors are ignored, because a standby also takes over when the client unregisters.
func (c *Client) handOver(ctx context.Context) {
	s := c.current.Load()
	if s == nil || !s.supportsLeave {
		return
	}
	s.mu.Lock()
	registered := len(s.procedures) > 0
	s.mu.Unlock()
	if !registered {
		return
	}
	answer, err := s.roundTrip(ctx, requestHead{msgType: wamp.Call, uri: leaveProcedure}, &outgoingContent{})
	if err == nil {
		answer.free()
	}
}
