package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	ineligibleRoleText   = "Instances with the role %q get neither term nor lease, because that role may not register all procedures of the service."
	ineligibleRoleAdvice = " If that role should serve, permit it to register %s."
	limitedRoleText      = "The active instance may not register all listed procedures, so the service stops if all routers restart at once. " +
		"Permit the role %q to register %s."

	// maxNamedPermissions is the most missing permissions that one message in a service's Limitations names.
	maxNamedPermissions = 5
)

// ineligibleRoleMessages returns a message for each role whose instances cannot become active, because the role may not register all
// procedures of service.
func (r *Reporter) ineligibleRoleMessages(service registry.ProcedureKey) (limitations []string) {
	for _, role := range r.realms.Node.BarredRoles(service) {
		text := fmt.Sprintf(ineligibleRoleText, role)
		missing := r.realms.Node.MissingPermissions(service, role)
		if len(missing) > 0 { // missing can be empty if the instance's router has another version of the role
			text += fmt.Sprintf(ineligibleRoleAdvice, describePermissions(missing))
		}
		limitations = append(limitations, text)
	}
	return limitations
}

// limitedActiveRole returns a message if the role of a service's active instance may not register a procedure that the
// WampService lists by exact URI. A role need not cover the patterns of its service.
func (r *Reporter) limitedActiveRole(service registry.ProcedureKey, active wamp.ID) []string {
	session, listed := r.realms.Node.Realm(service.Realm).Session(active)
	if !listed {
		return nil
	}
	isPattern := func(key registry.ProcedureKey) bool { return key.Match != wamp.Exact }
	missing := slices.DeleteFunc(r.realms.Node.MissingPermissions(service, session.AuthRole), isPattern)
	if len(missing) == 0 {
		return nil
	}
	return []string{fmt.Sprintf(limitedRoleText, session.AuthRole, describePermissions(missing))}
}

func describePermissions(keys []registry.ProcedureKey) string {
	var names []string
	for _, key := range keys[:min(len(keys), maxNamedPermissions)] {
		name := strconv.Quote(key.URI)
		if key.Match != wamp.Exact {
			name = fmt.Sprintf("the %s %s", key.Match, name)
		}
		names = append(names, name)
	}
	text := strings.Join(names, ", ")
	if len(keys) > len(names) {
		text += fmt.Sprintf(" and %d more", len(keys)-len(names))
	}
	return text
}
