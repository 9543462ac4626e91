package election

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// The fields Drained and Exclusive of a record each have several causes, so that routers of all releases act on them. This
// file names the causes. Code that depends on one cause must not read the field instead.

// ineligibility has the causes for which a candidate must not become the holder. describe derives it anew each time.
type ineligibility struct {
	// drained reports that spec.traffic gives the instance no calls.
	drained bool
	// barred reports that its role may not register the rest of the service; see permission.go.
	barred bool
	// stoodDown reports that its session is leaving, and no longer holds the election; see leave.go.
	stoodDown bool
}

// applies returns the field Drained of the record.
func (i ineligibility) applies() bool { return i != ineligibility{} }

// isMarkedIneligible reports whether the router of a candidate has found any cause of ineligibility.
func isMarkedIneligible(e *registry.Entry) bool { return e.Standing().Drained }

func (m *Machine) ineligibilityOf(c *candidate) ineligibility {
	return ineligibility{
		// A drained holder finishes its work too, so a drain does not keep its session from standing in.
		drained:   !c.list.Open() && c.standsInFor == nil && m.drains(c.key, c.instance, c.authID),
		barred:    m.isBarred(c),
		stoodDown: m.hasStoodDown(c),
	}
}

// exclusiveness has the causes for which a tenure needs a majority if partitionPolicy is Majority.
type exclusiveness struct {
	// declared is failover.exclusive.
	declared bool
	// pool reports that the election is for the job of a pool.
	pool bool
	// presumed reports that a lease has outlasted the declaration, so that a claim cannot know whether its holder was exclusive.
	presumed bool
	// inherited reports that an exclusive record has outlasted its declaration. Its terms are checked by the same fences as
	// before. That ends when the record no longer keeps the election going; see describeUndeclared.
	inherited bool
}

// applies returns the field Exclusive of the record.
func (e exclusiveness) applies() bool { return e != exclusiveness{} }
