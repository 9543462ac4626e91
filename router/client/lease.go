package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	leaseProcedure   = "wamp.service.lease"
	releaseProcedure = "wamp.service.release"
	// leaseRetryPause is the pause after a request for a lease has failed.
	leaseRetryPause = 200 * time.Millisecond
	// leaseRefusalPause is the pause after a lease request is refused for a reason that lasts until the WampService, the
	// WampProcedure or the permissions change.
	leaseRefusalPause = time.Second
	// releaseTimeout limits the call that releases a lease. If that call fails, the lease expires by itself.
	releaseTimeout = 2 * time.Second
)

// Lease is the right of the active instance to do background work.
type Lease struct {
	// Term is a number that grows with each change of the active instance. With failover.exclusive it is a fencing token.
	Term uint64

	heldCtx context.Context
	// endedByFailure is true if the last job that ran under the lease has failed.
	endedByFailure bool
}

// Context returns a context that ends only when the lease is lost. Use it for a step that should be
// completed although the job has been asked to stop.
func (l *Lease) Context() context.Context { return l.heldCtx }

// Term returns the term in which the router delivered the call, or 0 if the procedure has no failover. The term grows with
// each change of the active instance. With failover.exclusive it is a fencing token.
func (i *Invocation) Term() uint64 {
	term, _ := i.details.Uint("_term")
	return term
}

// WhileActive runs job each time that this instance is the active one and holds the lease of its service.
// The registration is any procedure of a WampService, or a WampProcedure with failover. Call WhileActive
// once for a service, after all its procedures are registered. [Service.Job] does that, and also runs several jobs.
//
// The job's context ends when the job has to return. In a planned handover, and when ctx ends, the lease is renewed until
// the job has returned. When the lease is lost, [Lease.Context] ends too, and the job must return at once. With
// failover.exclusive no other instance becomes active before then, unless this process is paused: so pass [Lease.Term] to
// the database as a fencing token. A job that returns by itself is started again.
//
// WhileActive returns nil after ctx has ended and the lease is released; call [Client.Shutdown] afterwards.
// If the registration ends first, it returns the registration's Err. It reports other errors to
// Config.OnError, or else with log/slog, and goes on trying.
func (r *Registration) WhileActive(ctx context.Context, job func(ctx context.Context, lease *Lease)) error {
	once := func(s *session) error {
		err := r.leaseOnce(ctx, s, job)
		if errors.Is(err, ErrInvalidArgument) {
			return &missingServiceError{realm: r.c.cfg.Realm, procedures: []manifestEntry{newManifestEntry(r.uri, r.options)}}
		}
		return err
	}
	return r.c.leaseLoop(ctx, r, once, func() time.Duration { return 0 })
}

// leaseLoop runs the callback once() repeatedly, which requests the lease and runs the job. The loop ends when ctx ends, the
// client is closed, or the registration r ends; r may be nil. Before each iteration it sleeps for the result of delay().
func (c *Client) leaseLoop(ctx context.Context, r *Registration, once func(*session) error, delay func() time.Duration) error {
	reported := ""
	for ctx.Err() == nil {
		if wait := delay(); wait > 0 && !pause(ctx, wait) {
			return nil
		}
		if r != nil && r.hasEnded() {
			return r.Err()
		}
		s, err := c.awaitSession(ctx)
		if errors.Is(err, ErrClosed) {
			return err
		}
		if err == nil {
			err = once(s)
		}
		if err == nil {
			reported = ""
			continue
		}
		// A session that is moving to another router loses its registrations, so a refusal is expected.
		if !isLastingRefusal(err) || s.isMoving() {
			pause(ctx, leaseRetryPause)
			continue
		}
		refusal, _ := errors.AsType[*Error](err)
		if refusal.URI != reported {
			reported = refusal.URI
			c.reportLeaseError(err)
		}
		pause(ctx, leaseRefusalPause)
	}
	return nil
}

// isLastingRefusal reports whether a lease request that failed with err would keep failing until the WampService, the
// WampProcedure or the permissions change.
func isLastingRefusal(err error) bool {
	refusal, ok := errors.AsType[*Error](err)
	return ok && refusal.URI != wamp.ErrUnavailable
}

func (r *Registration) hasEnded() bool {
	_, _, ended := r.state()
	return ended
}

func (c *Client) reportLeaseError(err error) {
	_, hasManifest := errors.AsType[*missingServiceError](err)
	if hasManifest && (c.cfg.OnError == nil || c.logsRetries) {
		slog.Warn(err.Error()) // the default logger would escape the manifest's line breaks in an attribute
		return
	}
	if c.cfg.OnError == nil {
		slog.Warn("background job cannot run", "error", err)
	}
	c.reportError(err)
}

// leaseGrant is the result of wamp.service.lease.
type leaseGrant struct {
	Held, Release bool
	Term          uint64
	Duration      int64 // milliseconds

	// until is when the job must stop: a tenth of the duration before the lease expires.
	until time.Time
}

// leaseOnce asks for the lease, and if it is granted runs the job once and releases the lease.
func (r *Registration) leaseOnce(ctx context.Context, s *session, job func(context.Context, *Lease)) error {
	select {
	// The job must not start before the service's other procedures are registered again.
	case <-s.restored:
	case <-s.ctx.Done():
		return errNotBegun
	case <-ctx.Done():
		return ctx.Err()
	}
	if err := r.ensureEstablished(s.ctx, s); err != nil { // use s.ctx, because canceling ctx would undo the REGISTER
		return fmt.Errorf("no lease for %s: %w", r.uri, err)
	}
	first, err := r.requestLease(ctx, s)
	if first.Held {
		release := r.c.leaseToken.hold(first.Term)
		if !first.Release && time.Now().Before(first.until) {
			if failed := r.runJob(ctx, s, first, job); failed {
				// Leave this report to the release. A renewal that is being canceled could take it, and never be sent.
				r.c.jobFailed.Store(true)
			}
		}
		release()
	}
	if first.Held || ctx.Err() != nil { // the router may have granted the lease before the request was canceled
		releasing, cancel := context.WithTimeout(s.ctx, releaseTimeout)
		defer cancel()
		_, _ = s.callMeta(releasing, releaseProcedure, r.uri, r.leaseArguments())
	}
	if err != nil {
		return fmt.Errorf("no lease for %s: %w", r.uri, err)
	}
	return nil
}

// runJob runs job and renews the lease until job returns. No renewal is sent after runJob has returned, because a renewal
// after the release would acquire the lease again. It reports whether the last job of a Service has failed.
func (r *Registration) runJob(ctx context.Context, s *session, first leaseGrant, job func(context.Context, *Lease)) (failed bool) {
	valid, lose := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(s.ctx, lose)()
	expiry := time.AfterFunc(time.Until(first.until), lose)
	defer expiry.Stop()
	wanted, stop := context.WithCancel(valid)
	defer stop()
	defer context.AfterFunc(ctx, stop)()

	var renewals sync.WaitGroup
	defer renewals.Wait()
	renewals.Go(func() {
		defer lose()
		for {
			next, err := r.requestLease(valid, s)
			if err != nil || !next.Held || next.Term != first.Term {
				return
			}
			expiry.Reset(time.Until(next.until))
			if next.Release {
				stop()
			}
		}
	})
	// Stop the renewals before renewals.Wait runs, even if job panics.
	defer lose()
	lease := &Lease{Term: first.Term, heldCtx: valid}
	job(wanted, lease)
	return lease.endedByFailure
}

// requestLease acquires or renews the lease. It is a long poll: the router answers when the lease's state changes, or after
// a fifth of the lease's duration.
func (r *Registration) requestLease(ctx context.Context, s *session) (leaseGrant, error) {
	arguments := r.leaseArguments()
	arguments["wait"] = true
	r.c.leaseToken.addTo(arguments)
	sent := time.Now()
	result, err := s.callMeta(ctx, leaseProcedure, r.uri, arguments)
	if err != nil {
		return leaseGrant{}, err
	}
	var answer leaseGrant
	if err := result.Decode(&answer); err != nil {
		return leaseGrant{}, err
	}
	answer.until = sent.Add(time.Duration(answer.Duration) * time.Millisecond * 9 / 10)
	return answer, nil
}

// leaseArguments returns the keyword arguments for the next call that acquires, renews or releases the lease. It clears
// Client.jobFailed, so that a failure is reported once.
func (r *Registration) leaseArguments() Kwargs {
	arguments := Kwargs{}
	if match, ok := r.options["match"]; ok {
		arguments["match"] = match
	}
	if r.c.jobFailed.Swap(false) {
		arguments["failed"] = true
	}
	if readings := r.c.progress.report(); len(readings) > 0 {
		arguments["reading"] = readings
	}
	return arguments
}

// callMeta calls a meta procedure with a registration's uri as its argument. It does not retry in the next session.
func (s *session) callMeta(ctx context.Context, procedure, uri string, kwargs Kwargs) (*Result, error) {
	answer, err := s.roundTrip(ctx, requestHead{msgType: wamp.Call, uri: procedure}, &outgoingContent{args: []any{uri}, kwargs: kwargs})
	if err != nil {
		return nil, err
	}
	defer answer.free()
	return answer.result, nil
}
