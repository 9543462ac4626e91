package election

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// The replicated flags Drained and Exclusive of a registration are each set for several causes, because routers of all
// releases understand these flags. This file keeps the causes apart. Code that depends on one cause must check that cause,
// not the flag.

// ineligibility holds the reasons why an instance must not become the active callee of a procedure or service. It is not
// stored: ineligibilityOf computes it from the current state.
type ineligibility struct {
	// drained is true if spec.traffic gives the instance no calls.
	drained bool
	// lacksPermission is true if the instance's role may not register all required procedures of the service; see permission.go.
	lacksPermission bool
	// leaving is true if the session is about to stop, and is not the active instance; see leave.go.
	leaving bool
}

// applies reports whether the instance must not become active, for any reason. Other routers see the result as the flag
// Drained.
func (i ineligibility) applies() bool { return i != ineligibility{} }

// isMarkedIneligible reports whether e's router has published that e must not become active, for any reason.
func isMarkedIneligible(e *registry.Entry) bool { return e.Standing().Drained }

func (m *Machine) ineligibilityOf(c *candidate) ineligibility {
	return ineligibility{
		// Ignore a share of 0 in spec.traffic if c.mainElection is set. An edit is then merging services, and c is an
		// outgoing active instance that must temporarily serve this procedure, because its own open calls may be waiting for
		// it.
		drained:         !c.list.Open() && c.mainElection == nil && m.isDrainedBySpec(c.key, c.instance, c.authID),
		lacksPermission: m.lacksPermission(c),
		leaving:         m.isLeavingStandby(c),
	}
}

// exclusiveReasons holds the reasons why an active instance needs the votes of a majority of the routers if partitionPolicy is
// Majority.
type exclusiveReasons struct {
	// declared is true if failover.exclusive is set.
	declared bool
	// pool is true if the election chooses which instance of a load-balanced service runs the background job.
	pool bool
	// assumedFromLease is true if a procedure's failover settings were deleted while a background job's lease on it is still
	// valid. It is then unknown whether they had set failover.exclusive, so a new callee is treated as if they had.
	assumedFromLease bool
	// keptAfterDeletion is true if the callee was exclusive when its failover settings were deleted. It stays exclusive
	// because the application still uses election terms as fencing tokens. That ends when the invocation policy alone
	// chooses the callee again; see applyNoFailover.
	keptAfterDeletion bool
}

// applies reports whether the instance is exclusive for any reason, and so needs a majority of the routers' votes under the
// partition policy Majority. Other routers see the result as the flag Exclusive.
func (e exclusiveReasons) applies() bool { return e != exclusiveReasons{} }
