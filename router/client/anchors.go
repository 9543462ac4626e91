package client

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// errNotRegistered is why a Service cannot ask for a lease while its procedures are refused or revoked.
var errNotRegistered = errors.New("no procedure with a lease is registered")

// anchors are the procedures of a Service, one of which its jobs name when they ask for the lease. That is the first
// one that has a lease, since a release may have procedures that its WampService does not list yet.
type anchors struct {
	// latest has the latest registration of each procedure, which is nil before the first.
	latest []*atomic.Pointer[Registration]
	// chosen is the entry of latest whose last request the router has accepted, or nil. It stays while that procedure
	// is revoked, because another one may belong to another WampService, and the job would then run twice.
	chosen *atomic.Pointer[Registration]
}

// add returns where the registration of a further procedure is to be stored.
func (a *anchors) add() *atomic.Pointer[Registration] {
	anchor := new(atomic.Pointer[Registration])
	a.latest = append(a.latest, anchor)
	return anchor
}

// leaseOnce is Registration.leaseOnce for the procedure that has the lease. If none has one, it returns the first error.
func (a *anchors) leaseOnce(ctx context.Context, s *session, job func(context.Context, *Lease)) error {
	if a.chosen != nil {
		err := leaseOnceFor(ctx, a.chosen.Load(), s, job)
		if !errors.Is(err, ErrInvalidArgument) && !errors.Is(err, &Error{URI: wamp.ErrNoSuchRegistration}) {
			return err
		}
		a.chosen = nil // the procedure has no lease any more
	}
	var firstRefusal error
	for _, anchor := range a.latest {
		err := leaseOnceFor(ctx, anchor.Load(), s, job)
		switch {
		case err == nil:
			a.chosen = anchor
			return nil
		case errors.Is(err, errNotRegistered):
		case !isLastingRefusal(err):
			return err
		case firstRefusal == nil:
			firstRefusal = err
		}
	}
	if firstRefusal == nil {
		return errNotRegistered
	}
	return firstRefusal
}

func leaseOnceFor(ctx context.Context, r *Registration, s *session, job func(context.Context, *Lease)) error {
	if r == nil || r.hasEnded() {
		return errNotRegistered
	}
	return r.leaseOnce(ctx, s, job)
}
