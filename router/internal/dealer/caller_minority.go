package dealer

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RefusedInMinority records that the call was refused because this router cannot reach a majority of the routers. It
// implements calls.Caller.
func (c *call) RefusedInMinority() {
	c.unsent.Store(unsentInMinority)
	c.client.dealer.refusedInMinority.Store(c.client.session.ID, nil)
	c.client.session.RefusedInMinority.Store(true)
}

// TakeRefusedInMinority returns and clears the set of sessions that had a call refused because this router could not reach
// a majority of the routers.
func (d *Dealer) TakeRefusedInMinority() []wamp.ID { return takeSessions(&d.refusedInMinority) }

// takeSessions empties a set of session ids, and returns them.
func takeSessions(set *sync.Map) (sessions []wamp.ID) {
	for session := range set.Range {
		set.Delete(session)
		sessions = append(sessions, session.(wamp.ID))
	}
	return sessions
}
