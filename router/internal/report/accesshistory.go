package report

import (
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

const (
	// roleRetention is how long a role's previous permissions are remembered after an edit, and maxRoleVersions the most versions
	// that are remembered for one role.
	roleRetention   = time.Hour
	maxRoleVersions = 8
	// maxRemembered is the size of each of the two maps that remember the procedures which services have registered. When
	// the newer map is full, it replaces the older.
	maxRemembered = 10_000
	// procedureRetention is how long a service's procedure is remembered after it was last registered or called.
	procedureRetention = time.Hour
)

// AccessHistory remembers earlier permissions and registrations, to distinguish a caller's mistake from a fault of the
// application. A denied call is a fault if a recent edit has removed the permission. A call without a callee is a fault if
// the service is down, or has recently offered that procedure. It implements calllog.Past.
type AccessHistory struct {
	// Realms must be set before a session joins.
	Realms *realms.Set

	mu    sync.RWMutex
	roles map[roleKey][]earlierRole
	// served is the set of services that have at least one instance.
	served map[view.Subject]bool
	// newer and older map the procedures that services have registered to the time of their last use. When newer is full, it
	// replaces older.
	newer, older map[registry.ProcedureKey]*time.Time
}

type roleKey struct{ realm, role string }

type earlierRole struct {
	*auth.Role
	replaced time.Time
}

// RememberChangedRoles remembers the current version of each role that the new configuration, next, changes or removes. It
// must be called before that configuration takes effect.
func (h *AccessHistory) RememberChangedRoles(served, next *config.Documents) {
	specs := map[roleKey]*v1alpha1.Role{}
	for _, realm := range next.Realms {
		for i := range realm.Spec.Roles {
			specs[roleKey{realm.Spec.Realm, realm.Spec.Roles[i].Name}] = &realm.Spec.Roles[i]
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	kept := map[roleKey][]earlierRole{}
	for _, realm := range served.Realms {
		rules := h.Realms.Access(realm.Spec.Realm)
		for i := range realm.Spec.Roles {
			spec := &realm.Spec.Roles[i]
			key := roleKey{realm.Spec.Realm, spec.Name}
			versions := slices.DeleteFunc(h.roles[key], func(r earlierRole) bool { return time.Since(r.replaced) > roleRetention })
			if rules != nil && !reflect.DeepEqual(spec, specs[key]) {
				versions = append(versions, earlierRole{rules.Role(spec.Name), time.Now()})
			}
			if len(versions) > 0 {
				kept[key] = versions[max(0, len(versions)-maxRoleVersions):]
			}
		}
	}
	h.roles = kept
}

// CouldCall reports whether a client with the given role, authid and attributes was recently allowed to call uri.
func (h *AccessHistory) CouldCall(realm, role, authID string, attributes permissions.Attributes, uri string) bool {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return slices.ContainsFunc(h.roles[roleKey{realm, role}], func(r earlierRole) bool {
		return time.Since(r.replaced) <= roleRetention && r.ForClient(authID, attributes).Allows(auth.Call, uri)
	})
}

// ExpectsCallee reports whether callers can expect a callee for uri, which matches the given declared pattern. If not,
// calling uri is the caller's mistake.
func (h *AccessHistory) ExpectsCallee(realm string, covering calllog.Pattern, uri string) bool {
	pattern := registry.ProcedureKey{Realm: realm, Match: covering.Match, URI: covering.URI}
	d := h.Realms.Node.Declaration(pattern)
	if d == nil || d.Service == "" {
		return true
	}
	now := time.Now()
	remembered := h.refreshIfKnown(registry.ProcedureKey{Realm: realm, URI: uri}, now) || h.refreshIfKnown(pattern, now)
	h.mu.RLock()
	defer h.mu.RUnlock()
	return remembered || !h.served[view.Subject{Realm: realm, Service: d.Service}]
}

// remember records that a procedure of a service is or was registered.
func (h *AccessHistory) remember(key registry.ProcedureKey) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.newer == nil || len(h.newer) >= maxRemembered {
		h.older = h.newer
		h.newer = map[registry.ProcedureKey]*time.Time{}
	}
	h.newer[key] = new(time.Now())
}

// setServed records whether a service has an instance.
func (h *AccessHistory) setServed(service view.Subject, served bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !served {
		delete(h.served, service)
		return
	}
	if h.served == nil {
		h.served = map[view.Subject]bool{}
	}
	h.served[service] = true
}
