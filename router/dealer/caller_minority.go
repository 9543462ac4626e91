package dealer

import "github.com/wamp-operator/wamp-operator/router/wamp"

// RefusedInMinority implements contract.Caller.
func (c *call) RefusedInMinority() {
	c.client.dealer.NoteRefusedInMinority(c.client.session.ID)
	c.client.session.RefusedInMinority()
}

// NoteRefusedInMinority notes that a request of a session was refused because the replica has no majority.
func (d *Dealer) NoteRefusedInMinority(session wamp.ID) { d.refusedInMinority.Store(session, nil) }

// TakeRefusedInMinority returns the sessions that were noted since the last call.
func (d *Dealer) TakeRefusedInMinority() (sessions []wamp.ID) {
	for session := range d.refusedInMinority.Range {
		d.refusedInMinority.Delete(session)
		sessions = append(sessions, session.(wamp.ID))
	}
	return sessions
}
