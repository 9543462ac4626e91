package dealer

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/access"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Recheck applies the current permissions to a registration of the session. It revokes a registration that is no longer
// allowed, and stops disclosing callers to a callee that has lost the permission disclose. It may be called from any
// goroutine.
func (cl *calleeSide) Recheck(registration wamp.ID, match wamp.Match, uri string) {
	cl.mu.Lock()
	reg := cl.registrations[registration]
	if reg == nil {
		cl.mu.Unlock()
		return
	}
	forbidden := cl.applyPermissions(reg)
	cl.mu.Unlock()
	if forbidden {
		cl.revokeForbidden(registration, match, uri)
	}
}

// applyPermissions updates whether reg hides its callers, and reports whether the current permissions forbid reg. Called
// with mu held.
func (cl *calleeSide) applyPermissions(reg *registration) (forbidden bool) {
	d := access.Decide(cl.session.Role(), access.Request{Action: auth.Register, Match: reg.match, URI: reg.uri}, reg.authorizerAnswer.Load())
	reg.hidesCallers = !d.Allows(auth.Disclose)
	return d.Refuses(auth.Register)
}

// revokeForbidden revokes a registration whose permission was removed. Its queued calls return to the cluster.
func (cl *calleeSide) revokeForbidden(registration wamp.ID, match wamp.Match, uri string) {
	cl.dealer.realm.NoteRevoked(cl.session.ID, match, uri)
	if cl.Revoke(registration, wamp.ErrNotAuthorized) && !cl.session.Has(session.CalleeRevocation) {
		cl.dealer.logUnannouncedRevocation(uri, cl.session.ID)
	}
}

// RecheckGrant applies the current permissions to the registration that r describes, and revokes it if it is no longer
// allowed. r comes from the result of Grants.
func (cl *calleeSide) RecheckGrant(r access.Request) {
	cl.Recheck(cl.dealer.realm.ProcedureID(r.Match, r.URI), r.Match, r.URI)
}

// Grants returns the authorization request and the authorizer's answer for each registration of the session. It may be
// called from any goroutine.
func (cl *calleeSide) Grants() []access.Grant {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	grants := make([]access.Grant, 0, len(cl.registrations))
	for _, reg := range cl.registrations {
		grants = append(grants, access.Grant{Action: auth.Register, Match: reg.match, URI: reg.uri, Answer: &reg.authorizerAnswer})
	}
	return grants
}

// recheckQueued returns an error if the caller's role has lost the permission for a call since the call was queued.
func (cl *calleeSide) recheckQueued(w *queuedCall) error {
	rules := cl.session.Access.Load()
	procedure := w.delivery.Procedure()
	if rules == w.rules || w.role == "" || access.CallOfRoleContinues(w.rules.Role(w.role), rules.Role(w.role), procedure) {
		return nil
	}
	return &registry.Error{URI: wamp.ErrNotAuthorized, Message: fmt.Sprintf("the role %q may no longer call %s", w.role, procedure)}
}
