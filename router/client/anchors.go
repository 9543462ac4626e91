package client

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
)

// errNotRegistered is why a Service cannot ask for a lease while its procedures are refused or revoked.
var errNotRegistered = errors.New("no procedure with a lease is registered")

// anchors are the procedures of a Service, one of which its jobs name when they ask for the lease. That is the first
// one that has a lease, since a release may have procedures that its WampService does not list yet.
//
// A procedure is passed over only if the router states that it has no lease. While that is not known, the jobs wait: the
// next procedure may belong to another WampService, and they would then run in two instances.
type anchors struct {
	all []*anchor
	// chosen is the one whose last request the router has accepted, or nil. It stays while that procedure is revoked or
	// refused, even for a lack of permission.
	chosen *anchor
}

// anchor is one procedure of a Service.
type anchor struct {
	uri string
	// awaited is set once the log has that the jobs wait for this procedure. It belongs to the loop that asks for the lease.
	awaited bool
	// latest is its latest registration, and nil before the first.
	latest atomic.Pointer[Registration]
	// refusedWithoutLease reports that its latest REGISTER was refused, and that it has no lease.
	refusedWithoutLease atomic.Bool
}

// add returns the anchor of a further procedure.
func (a *anchors) add(uri string) *anchor {
	added := &anchor{uri: uri}
	a.all = append(a.all, added)
	return added
}

// note records the outcome of a REGISTER.
func (a *anchor) note(r *Registration, err error) {
	if err == nil {
		a.latest.Store(r)
	}
	a.refusedWithoutLease.Store(isRefusalWithoutLease(err))
}

func isRefusalWithoutLease(err error) bool {
	refusal, ok := errors.AsType[*Error](err)
	return ok && refusal.noLease
}

// leaseOnce is Registration.leaseOnce for the procedure that has the lease. If none has one, it returns the first error.
func (a *anchors) leaseOnce(ctx context.Context, s *session, job func(context.Context, *Lease)) error {
	if a.chosen != nil {
		err := a.chosen.leaseOnce(ctx, s, job)
		if !errors.Is(err, ErrInvalidArgument) {
			return err
		}
		a.chosen = nil // the procedure has no lease any more
	}
	var firstRefusal error
	for _, candidate := range a.all {
		if candidate.refusedWithoutLease.Load() {
			continue
		}
		err := candidate.leaseOnce(ctx, s, job)
		if err == nil {
			a.chosen = candidate
		}
		if !errors.Is(err, ErrInvalidArgument) && !isRefusalWithoutLease(err) {
			return err
		}
		firstRefusal = cmp.Or(firstRefusal, err)
	}
	return cmp.Or(firstRefusal, errNotRegistered)
}

func (a *anchor) leaseOnce(ctx context.Context, s *session, job func(context.Context, *Lease)) error {
	r := a.latest.Load()
	if r == nil || r.hasEnded() {
		if !a.awaited && ctx.Err() == nil {
			slog.Warn("no job runs until its procedure is registered", "uri", a.uri)
		}
		a.awaited = true
		return errNotRegistered
	}
	a.awaited = false
	return r.leaseOnce(ctx, s, job)
}
