package dealer

import (
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// undecidedRetryInterval is the time between two requests for a registration that the routers could not decide on.
const undecidedRetryInterval = 250 * time.Millisecond

// isUndecided reports whether err refuses a REGISTER only because the routers lack a majority or an owner.
func isUndecided(err error) bool {
	refusal, ok := errors.AsType[*registry.Error](err)
	return ok && refusal.Undecided
}

// TakeUndecided returns and clears the set of sessions that had a REGISTER refused because the routers could not decide on
// it. The caller must end these sessions.
func (d *Dealer) TakeUndecided() []wamp.ID { return takeSessions(&d.undecided) }

// WouldForgetProcedure reports whether the client would lose a procedure for good if its session ended now: a REGISTER is
// unanswered, and its library does not repeat that in the next session.
func (cl *calleeSide) WouldForgetProcedure() bool {
	if !cl.session.ForgetsRefusedProcedures() {
		return false
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for _, reg := range cl.registrations {
		if reg.pendingRegisters > 0 {
			return true
		}
	}
	return false
}
