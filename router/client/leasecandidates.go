package client

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
)

// errNotRegistered means that a Service cannot request its lease, because the router has refused or revoked its
// registrations.
var errNotRegistered = errors.New("no procedure with a lease is registered")

// leaseCandidates chooses the procedure by which a Service identifies its WampService when it requests the lease for its
// jobs. It uses the first procedure for which the router offers a lease, since a new release of the program may have
// procedures that its WampService does not list yet.
//
// A procedure is skipped only if the router states that it has no lease. While that is unknown, the jobs wait: the next
// procedure may belong to another WampService, and the jobs would then run in two instances.
type leaseCandidates struct {
	all []*leaseCandidate
	// chosen is the procedure whose last lease request the router accepted, or nil. It stays chosen while its registration
	// is revoked or refused, even for a lack of permission.
	chosen *leaseCandidate
}

// leaseCandidate holds the registration state of a procedure that a Service may name in its lease requests.
type leaseCandidate struct {
	manifestEntry
	// key is the procedure's patternKey.
	key string
	// warned is true once the client has logged that the jobs cannot run until this procedure is registered. Only the
	// goroutine that requests the lease uses it.
	warned bool
	// latest is the procedure's most recent registration, or nil if it has never been registered.
	latest atomic.Pointer[Registration]
	// refusedWithoutLease is true if the router refused the latest REGISTER, and stated that jobs cannot get a lease through
	// this procedure.
	refusedWithoutLease atomic.Bool
}

// add appends uri to the procedures that a Service may name in its lease requests, and returns the new entry.
func (c *leaseCandidates) add(uri string, options Options) *leaseCandidate {
	added := &leaseCandidate{manifestEntry: newManifestEntry(uri, options), key: patternKey(uri, options)}
	c.all = append(c.all, added)
	return added
}

// recordRegister records the outcome of a REGISTER.
func (c *leaseCandidate) recordRegister(r *Registration, err error) {
	if err == nil {
		c.latest.Store(r)
	}
	c.refusedWithoutLease.Store(isRefusalWithoutLease(err))
}

func isRefusalWithoutLease(err error) bool {
	refusal, ok := errors.AsType[*Error](err)
	return ok && refusal.noLease
}

// leaseOnce requests the lease and, if it is granted, runs job once. The request names the previously chosen procedure, or
// else the first procedure that has a lease. If no procedure has a lease, leaseOnce returns a missingServiceError.
func (c *leaseCandidates) leaseOnce(ctx context.Context, s *session, job func(context.Context, *Lease)) error {
	if c.chosen != nil {
		err := c.chosen.leaseOnce(ctx, s, job)
		if !errors.Is(err, ErrInvalidArgument) {
			return err
		}
		c.chosen = nil // the procedure has no lease any more
	}
	for _, candidate := range c.all {
		if candidate.refusedWithoutLease.Load() {
			continue
		}
		err := candidate.leaseOnce(ctx, s, job)
		if err == nil {
			c.chosen = candidate
		}
		if !errors.Is(err, ErrInvalidArgument) && !isRefusalWithoutLease(err) {
			return err
		}
	}
	missing := &missingServiceError{realm: s.c.cfg.Realm}
	for _, candidate := range c.all {
		missing.procedures = append(missing.procedures, candidate.manifestEntry)
	}
	return missing
}

func (c *leaseCandidate) leaseOnce(ctx context.Context, s *session, job func(context.Context, *Lease)) error {
	r := c.latest.Load()
	if r == nil || r.hasEnded() {
		if !c.warned && ctx.Err() == nil {
			slog.Warn("no job runs until its procedure is registered", "uri", c.uri)
		}
		c.warned = true
		return errNotRegistered
	}
	c.warned = false
	return r.leaseOnce(ctx, s, job)
}
