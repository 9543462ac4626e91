package election

import "github.com/wamp-operator/wamp-operator/router/internal/registry"

// The replicated flag Drained of a registration is set for several causes, because other routers treat them alike.
// This file keeps the causes apart. Code that depends on one cause must check that cause, not the flag.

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
	lacksPermission := c.forbidden != forbiddenProcedures{}
	if m.carriesState(c) {
		return ineligibility{lacksPermission: lacksPermission}
	}
	return ineligibility{
		// Ignore a share of 0 in spec.traffic if c.mainElection is set. An edit is then merging services, and c is an
		// outgoing active instance that must temporarily serve this procedure, because its own open calls may be waiting for
		// it.
		drained:         !c.list.Open() && c.mainElection == nil && m.isDrainedBySpec(c.key, c.instance, c.authID),
		lacksPermission: lacksPermission,
		leaving:         m.isLeavingStandby(c),
	}
}
