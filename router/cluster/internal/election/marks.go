package election

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// A record's flags Drained and Exclusive are each set for several causes, because routers of all releases understand these
// flags. This file keeps the causes apart. Code that depends on one cause must check that cause, not the flag.

// ineligibility holds the reasons why a candidate must not become active. describe recomputes it in each evaluation.
type ineligibility struct {
	// drained is true if spec.traffic gives the instance no calls.
	drained bool
	// barred is true if the instance's role may not register all required procedures of the service; see permission.go.
	barred bool
	// leaving is true if the session is about to stop, and is not the active instance; see leave.go.
	leaving bool
}

// applies reports whether any reason is set. The result is published as the record's flag Drained.
func (i ineligibility) applies() bool { return i != ineligibility{} }

// isMarkedIneligible reports whether e's router has published that e must not become active, for any reason.
func isMarkedIneligible(e *registry.Entry) bool { return e.Standing().Drained }

func (m *Machine) ineligibilityOf(c *candidate) ineligibility {
	return ineligibility{
		// A drained active instance must finish its calls too, so it may still temporarily claim a procedure that they wait
		// for.
		drained: !c.list.Open() && c.mainElection == nil && m.drains(c.key, c.instance, c.authID),
		barred:  m.isBarred(c),
		leaving: m.isLeavingStandby(c),
	}
}

// exclusiveness holds the reasons why an active instance needs the votes of a majority of the routers if partitionPolicy is
// Majority.
type exclusiveness struct {
	// declared is true if failover.exclusive is set.
	declared bool
	// pool is true if the election chooses which instance of a load-balanced service runs the background job.
	pool bool
	// presumed is true if a lease has outlasted its declaration, so that a new candidate cannot know whether the lease's
	// holder was exclusive.
	presumed bool
	// inherited is true if the candidate was exclusive when its failover declaration was deleted. The application still uses
	// its terms for fencing. The flag is cleared when the election no longer continues for the candidate; see
	// describeUndeclared.
	inherited bool
}

// applies reports whether any reason is set. The result is published as the record's flag Exclusive.
func (e exclusiveness) applies() bool { return e != exclusiveness{} }
