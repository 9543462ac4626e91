package dealer

import (
	"context"
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// forceRegisterTimeout bounds how long a REGISTER with force_reregister waits for the removal of other callees. If their router has
	// failed, the cluster detects that within this time.
	forceRegisterTimeout = 3 * time.Second
	// forceRemoveEvery is the interval at which force_reregister repeats its request to remove the other callees. A callee
	// whose REGISTERED is in transit cannot be removed yet.
	forceRemoveEvery        = 100 * time.Millisecond
	forceRemovePollInterval = 2 * time.Millisecond
	// forceRegisterRetryInterval is the time between two attempts of a REGISTER with force_reregister.
	forceRegisterRetryInterval = 10 * time.Millisecond

	// removeCallee is the procedure that removes one callee. A permission to call it includes the
	// option force_reregister.
	removeCallee = "wamp.registration.remove_callee"
)

// forceRegister registers a procedure and removes its earlier callees, as Crossbar.io does for
// REGISTER.Options.force_reregister; the WAMP specification does not have it. A service that lost
// its connection can register again before the router has noticed the loss. Where the procedure can
// be shared, the new callee is registered before the others are removed. The connection of the new
// callee is not read meanwhile.
func (cl *calleeSide) forceRegister(id, request wamp.ID, reg *cluster.Registration, options *registerOptions) {
	cl.session.Via().BeforeWait()
	cl.setForcing(true)
	defer cl.setForcing(false)
	ctx, cancel := context.WithTimeout(cl.session.Context(), forceRegisterTimeout)
	defer cancel()
	for {
		answer := make(chan error, 1)
		cl.dealer.realm.Register(*reg, func(_ wamp.ID, err error) { answer <- err })
		var err error
		select {
		case err = <-answer:
		case <-cl.session.Context().Done():
			return
		}
		_, own := cl.olderCallees(id)
		if own && refusedWith(err, wamp.ErrProcedureAlreadyExists) {
			err = nil // the existing registration is this session's own, so there is no conflict
		}
		if err != nil && (own || !cl.blockedByCallees(reg, err)) {
			cl.finishRegister(nil, id, request, reg, options, err)
			return
		}
		cl.removeOthers(ctx, id, err == nil)
		if err == nil || ctx.Err() != nil {
			cl.finishRegister(nil, id, request, reg, options, err)
			return
		}
		// The router that decides on the procedure's registrations may learn slightly later that the other callees are
		// removed.
		sleep(ctx, forceRegisterRetryInterval)
	}
}

func (cl *calleeSide) setForcing(forcing bool) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.forcing = forcing
}

// Forcing reports whether a REGISTER with force_reregister is in progress. It implements control.Callee, and may be called from
// any goroutine.
func (cl *calleeSide) Forcing() bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.forcing
}

// blockedByCallees reports whether a REGISTER was refused because of existing callees, and not because it conflicts with the
// WampProcedure or WampService.
func (cl *calleeSide) blockedByCallees(reg *cluster.Registration, err error) bool {
	if refusedWith(err, wamp.ErrInvocationPolicyMismatch) {
		declared, ok := cl.dealer.realm.Declared(reg.Match, reg.URI)
		return !ok || declared == reg.Invoke
	}
	return refusedWith(err, wamp.ErrProcedureAlreadyExists)
}

func refusedWith(err error, uri string) bool {
	var refusal *registry.Error
	return errors.As(err, &refusal) && refusal.URI == uri
}

// removeOthers removes the callees that registered before the session, or all callees if the session could not register. It
// returns when this router no longer sends calls to them, or when ctx is done.
func (cl *calleeSide) removeOthers(ctx context.Context, id wamp.ID, registered bool) {
	reason := wamp.ErrProcedureAlreadyExists
	if cl.session.Crossbar() {
		reason = "wamp.error.unregistered"
	}
	var requestedAt time.Time
	for ctx.Err() == nil {
		others, own := cl.olderCallees(id)
		if len(others) == 0 || registered && !own {
			return
		}
		if cl.dealer.meta != nil && time.Since(requestedAt) >= forceRemoveEvery {
			requestedAt = time.Now()
			for _, callee := range others {
				cl.dealer.meta.RemoveCallee(id, callee, reason)
			}
		}
		sleep(ctx, forceRemovePollInterval)
	}
}

// olderCallees returns the callees that registered before the session, and whether the session is a
// callee. When two sessions force their registration at once, the later one stays.
func (cl *calleeSide) olderCallees(id wamp.ID) (others []wamp.ID, own bool) {
	info, _ := cl.dealer.realm.Registration(id)
	for _, c := range info.Callees { // in the order of registration
		if c.Session == cl.session.ID {
			return others, true
		}
		others = append(others, c.Session)
	}
	return others, false
}
