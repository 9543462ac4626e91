package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// phase is one step of a pass.
type phase func(context.Context, *scope) error

// runPhases runs the phases in order. The owned objects come last: what becomes of a realm, and what
// is heard from routers that run, does not depend on whether a Service can be made. What was
// published is known before the first router reports that it serves it. Pods are replaced after the
// objects: by then the StatefulSet is as the spec says.
func (r *Reconciler) runPhases(ctx context.Context, s *scope) {
	phases := []phase{
		r.readRouters, // first, because the status counts the pods after any failure
		r.checkRejectedPods,
		r.adoptOrphans,
		r.planScaling,
		r.assessPlacement,
		r.readWinners,
		r.compileSnapshot,
		r.applyKeys,
		r.publishSnapshot,
		r.watchRouters,
		r.rotateGossipKey,
		r.refreshVolumes,
		checkDecoded,
		r.disableRollingUpdate,
		r.recordImages,
		r.applyObjects,
		r.checkCertificates,
		r.checkMissingPods,
		r.replacePods,
		r.repairPlacement,
		r.writeWinners,
	}
	if s.cluster.Spec.Paused {
		phases = r.pausedPhases()
	}
	run := r.phaseRunner(ctx, s)
	succeeded := true
	for _, next := range phases {
		succeeded = run(next, succeeded)
	}
}

// phaseRunner returns a function that runs a phase if all its prerequisites are true, and reports whether the phase has
// run and succeeded. Errors are added to s.failures.
func (r *Reconciler) phaseRunner(ctx context.Context, s *scope) func(next phase, prerequisites ...bool) bool {
	return func(next phase, prerequisites ...bool) bool {
		if slices.Contains(prerequisites, false) || s.isAdopting() {
			return false
		}
		err := r.adoptTaken(ctx, s, next(ctx, s))
		if err != nil {
			s.failures = append(s.failures, err)
		}
		return err == nil
	}
}

// isAdopting reports whether a phase has ended the pass with errAdopting.
func (s *scope) isAdopting() bool {
	return errors.Is(errors.Join(s.failures...), errAdopting)
}

// reportFailures sets s.problem from s.failures, and returns the errors for which the pass has to be retried. A failure
// that needs a person is reported before one that may pass.
func (s *scope) reportFailures() error {
	var lasting, denied, failed *conditions.State
	var retried []error
	for _, err := range s.failures {
		var taken *ssa.NameTakenError
		switch {
		case errors.As(err, &taken), errors.Is(err, errAdoptionForbidden):
			lasting = cmp.Or(lasting, new(conditions.False(ReasonNameTaken, capitalized(err.Error())+".")))
			s.requeueAfter(5 * time.Second) // no watch reports that the other object is gone
		case errors.Is(err, errUndecodable):
			lasting = cmp.Or(lasting, new(conditions.False(ReasonRefused, err.Error()+".")))
		case ssa.Refused(err) != nil:
			// Trying again at once would not help; a corrected spec wakes this reconciler.
			lasting = cmp.Or(lasting, new(conditions.False(ReasonRefused, fmt.Sprintf(
				"The API server rejected an object of this WampCluster: %v. Correct its spec.", ssa.Refused(err)))))
		case apierror.Classify(err).IsRefusal():
			// A quota or a policy can change at any time, so the pass is repeated.
			denied = cmp.Or(denied, new(conditions.False(ReasonRefused, fmt.Sprintf(
				"The API server denies a request for this WampCluster: %v. Check quotas, admission policies and the operator's role.", err))))
			retried = append(retried, err)
		default:
			failed = cmp.Or(failed, new(conditions.False(ReasonFailed, fmt.Sprintf("Reconciliation failed and is retried: %v.", err))))
			retried = append(retried, err)
		}
	}
	s.problem = cmp.Or(lasting, s.problem, denied, failed)
	return errors.Join(retried...)
}
