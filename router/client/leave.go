package client

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// leaveProcedure returns when standbys have taken over all that the session was active for, or at once if there are none.
	leaveProcedure = "wamp.service.leave"
	// leaveFeature is the feature of the dealer that announces leaveProcedure.
	leaveFeature = "service_leave"
)

// dealerHas reports whether the details of WELCOME announce a feature of the dealer.
func dealerHas(details wamp.Dict, feature string) bool {
	for _, key := range []string{"roles", "dealer", "features"} {
		value, _ := details.Get(key)
		details, _ = value.Dict()
	}
	has, _ := details.Bool(feature)
	return has
}

// handOver waits until a standby has taken over. The client serves calls meanwhile, so a long call does not
// stop the short ones. After an error, the routers replace the instance when it unregisters.
func (c *Client) handOver(ctx context.Context) {
	s := c.live.Load()
	if s == nil || !s.handsOver {
		return
	}
	s.mu.Lock()
	registered := len(s.procedures) > 0
	s.mu.Unlock()
	if !registered {
		return
	}
	answer, err := s.ask(ctx, order{what: wamp.Call, uri: leaveProcedure}, &content{}, nil)
	if err == nil {
		answer.free()
	}
}
