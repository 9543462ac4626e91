package dealer

import "github.com/wamp-operator/wamp-operator/router/wamp"

// A registration has two ids. The dealer and the cluster use an id that is local to this router. The client uses the id that
// it was given in REGISTERED.

// assignClientVisibleID chooses the id that the client gets in REGISTERED, unless reg already has that id. Called with mu held.
func (cl *calleeSide) assignClientVisibleID(reg *registration) {
	if reg.clientVisibleID != 0 {
		return
	}
	public := cl.dealer.realm.PublicID(reg.id, cl.session.ID)
	reg.clientVisibleID = cl.session.GivenID(public)
	// Use a random id if the cluster has already revoked the registration, or if the hashed ids of two registrations
	// collide.
	for public == 0 || cl.byClientVisibleID[reg.clientVisibleID] != nil {
		public = wamp.RandomID()
		reg.clientVisibleID = public
	}
	if cl.byClientVisibleID == nil {
		cl.byClientVisibleID = map[wamp.ID]*registration{}
	}
	cl.byClientVisibleID[reg.clientVisibleID] = reg
}

// localIDOf translates the id that the client got in REGISTERED to the router's local id. It returns false if the session
// has no such registration.
func (cl *calleeSide) localIDOf(given wamp.ID) (wamp.ID, bool) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.byClientVisibleID[given]
	if reg == nil {
		return 0, false
	}
	return reg.id, true
}

// GivenID translates the router's local id of a registration to the id that the client got in REGISTERED. It returns 0 if
// there is none. It may be called from any goroutine.
func (cl *calleeSide) GivenID(registration wamp.ID) wamp.ID {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg != nil {
		return reg.clientVisibleID
	}
	return 0
}
