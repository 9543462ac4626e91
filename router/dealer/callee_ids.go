package dealer

import "github.com/wamp-operator/wamp-operator/router/wamp"

// The dealer and the cluster know a registration by an id that is local to this replica. The client knows it by
// the id that it was given in REGISTERED.

// giveID chooses the id that the client gets for a registration, unless it has one. Called with mu held.
func (cl *calleeSide) giveID(reg *registration) {
	if reg.given != 0 {
		return
	}
	public := cl.dealer.realm.PublicID(reg.id, cl.session.ID)
	reg.given = cl.session.GivenID(public)
	for public == 0 || cl.byGivenID[reg.given] != nil { // the cluster has revoked it already, or two hashes are equal
		public = wamp.RandomID()
		reg.given = public
	}
	if cl.byGivenID == nil {
		cl.byGivenID = map[wamp.ID]*registration{}
	}
	cl.byGivenID[reg.given] = reg
}

// findGiven returns the local id of the registration that the client knows by an id.
func (cl *calleeSide) findGiven(given wamp.ID) (wamp.ID, bool) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.byGivenID[given]
	if reg == nil {
		return 0, false
	}
	return reg.id, true
}

// GivenID returns the id by which the client knows a registration, or 0 if it has not got one. It may be called
// from any goroutine.
func (cl *calleeSide) GivenID(registration wamp.ID) wamp.ID {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg != nil {
		return reg.given
	}
	return 0
}
