package dealer

import (
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/liveness"
)

var _ contract.Doubtable = (*Client)(nil)

// SetDoubt implements contract.Doubtable.
func (cl *Client) SetDoubt(d liveness.Doubt) {
	conn := cl.session.Liveness()
	if conn != nil {
		conn.Watch().SetDoubt(d)
	}
}
