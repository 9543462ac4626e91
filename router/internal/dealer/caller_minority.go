package dealer

import "github.com/wamp-operator/wamp-operator/router/wamp"

// RefusedInMinority records that the call was refused because this router cannot reach a majority of the routers. It
// implements calls.Caller.
func (c *call) RefusedInMinority() {
	c.client.dealer.NoteRefusedInMinority(c.client.session.ID)
	c.client.session.RefusedInMinority.Store(true)
}

// NoteRefusedInMinority records that a session's request was refused because this router cannot reach a majority of the
// routers.
func (d *Dealer) NoteRefusedInMinority(session wamp.ID) { d.refusedInMinority.Store(session, nil) }

// TakeRefusedInMinority returns and clears the set of sessions that had a request refused because this router could not
// reach a majority of the routers.
func (d *Dealer) TakeRefusedInMinority() (sessions []wamp.ID) {
	for session := range d.refusedInMinority.Range {
		d.refusedInMinority.Delete(session)
		sessions = append(sessions, session.(wamp.ID))
	}
	return sessions
}
