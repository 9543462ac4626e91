package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/admin"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ServiceOf implements admin.Source.
func (r *Reporter) ServiceOf(named view.ProcedureKey) (service admin.ServiceKey, itself bool) {
	key := clusterKey(named)
	if key.IsService() {
		return admin.ServiceKey{Realm: key.Realm, ID: key.ServiceID()}, true
	}
	if d := r.realms.Node.Declaration(key); d != nil && d.Service != "" {
		return admin.ServiceKey{Realm: key.Realm, ID: d.Service}, false
	}
	return admin.ServiceKey{}, false
}

// ServiceKeys implements admin.Source.
func (r *Reporter) ServiceKeys() (keys []admin.ServiceKey) {
	for _, key := range r.realms.Node.ServiceKeys() {
		keys = append(keys, admin.ServiceKey{Realm: key.Realm, ID: key.ServiceID()})
	}
	return keys
}

// Followers implements admin.Source. It returns the procedures whose active callee is determined by the service's
// active instance.
func (r *Reporter) Followers(service admin.ServiceKey) (keys []view.ProcedureKey) {
	for _, p := range r.realms.Node.Followers(registry.ServiceKey(service.Realm, service.ID)) {
		keys = append(keys, view.ProcedureKey{Realm: p.Realm, Match: v1alpha1.MatchPolicy(p.Match.String()), URI: p.URI})
	}
	return keys
}

// Services implements admin.Source.
func (r *Reporter) Services(named []admin.ServiceKey) (states []v1alpha1.RouterServiceState) {
	var keys []registry.ProcedureKey
	for _, service := range named {
		keys = append(keys, registry.ServiceKey(service.Realm, service.ID))
	}
	procedures := r.realms.Node.ProceduresOfServices(keys)
	for _, key := range keys {
		states = append(states, r.serviceState(key, procedures[key]))
	}
	return states
}

// instance is one session of a service, with the service's procedures that the session has registered.
type instance struct {
	callee     registry.CalleeInfo
	procedures map[registry.ProcedureKey]bool
	// activeFor is the number of procedures for which this instance is the active callee.
	activeFor int
}

// instancesOf maps session IDs to the instances of a service. election is the service's own callee list, which is empty
// unless routers elect one instance for the whole service.
func instancesOf(election *registry.ProcedureInfo, procedures []registry.ProcedureInfo) map[wamp.ID]*instance {
	all := map[wamp.ID]*instance{}
	for i := range procedures {
		p := &procedures[i]
		for _, c := range p.Callees {
			found := all[c.Session]
			if found == nil {
				found = &instance{callee: c, procedures: map[registry.ProcedureKey]bool{}}
				all[c.Session] = found
			}
			found.procedures[p.ProcedureKey] = true
			found.callee.Stamp = min(found.callee.Stamp, c.Stamp)
			if c.EjectedUntil.After(found.callee.EjectedUntil) {
				found.callee.EjectedUntil = c.EjectedUntil
			}
			found.callee.EjectionIgnored = found.callee.EjectionIgnored || c.EjectionIgnored
			if c.Stamp == p.Active {
				found.activeFor++
			}
		}
	}
	for _, c := range election.Callees {
		found := all[c.Session]
		if found == nil {
			found = &instance{}
			all[c.Session] = found
		}
		c.EjectedUntil = found.callee.EjectedUntil
		c.EjectionIgnored = found.callee.EjectionIgnored
		found.callee = c
	}
	return all
}

func (r *Reporter) serviceState(key registry.ProcedureKey, procedures []registry.ProcedureInfo) v1alpha1.RouterServiceState {
	state := v1alpha1.RouterServiceState{Service: key.ServiceID(), Realm: key.Realm}
	node := r.realms.Node
	d := node.Declaration(key)
	if d == nil {
		return state
	}
	state.Invoke = v1alpha1.InvocationPolicy(d.Invoke.String())
	state.Exclusive = d.Failover != nil && d.Failover.Exclusive
	state.Procedures = len(procedures)
	state.ActiveChanges = r.activeChanges(key)
	state.Lease = r.leaseState(key)

	election, _ := node.Procedure(key)
	instances := slices.SortedFunc(maps.Values(instancesOf(&election, procedures)), func(a, b *instance) int {
		return cmp.Or(cmp.Compare(a.callee.Stamp, b.callee.Stamp), cmp.Compare(a.callee.Session, b.callee.Session))
	})
	var active *instance
	for _, i := range instances {
		// If routers elect no instance for the whole service, report the instance that is active for the most procedures.
		chosen := len(election.Callees) == 0 && i.activeFor > 0 && (active == nil || i.activeFor > active.activeFor)
		if chosen || i.callee.Stamp == election.Active {
			active = i
			state.Active = i.callee.Stamp
		}
	}
	state.Term = election.Term
	if active == nil {
		state.Limitations = append(state.Limitations, r.ineligibleRoleMessages(key)...)
	}
	serving := r.servingInstances(key, state.Invoke, instances, active)
	covered := r.coverageOf(key, procedures, serving)
	sets := newProcedureSets(covered, procedures)
	for _, i := range instances {
		room := v1alpha1.MaxRouterCallees - len(state.Instances)
		if i != active && (room == 0 || room == 1 && active != nil && active.callee.Stamp > i.callee.Stamp) {
			state.Omitted++
			continue
		}
		described := v1alpha1.RouterInstanceState{RouterCalleeState: r.calleeState(key, &i.callee), Procedures: len(i.procedures)}
		covered.describeMissing(&described, i)
		if i == active && described.LacksListed > 0 && len(election.Callees) > 0 {
			state.Limitations = append(state.Limitations, r.limitedActiveRole(key, i.callee.Session)...)
		}
		described.ProcedureSet = sets.add(i)
		state.Instances = append(state.Instances, described)
	}
	state.Comparisons = sets.comparisons()
	missing := covered.missing(procedures, len(serving) == 0)
	state.MissingCount = len(missing)
	state.Missing = missing[:min(len(missing), v1alpha1.MaxMissingProcedures)]
	return state
}

// servingInstances returns the instances that get the calls of a service. active may be nil.
func (r *Reporter) servingInstances(service registry.ProcedureKey, invoke v1alpha1.InvocationPolicy, instances []*instance, active *instance) []*instance {
	switch {
	case !invoke.HasActiveCallee():
		return slices.DeleteFunc(slices.Clone(instances), func(i *instance) bool {
			rule, matches := r.realms.Node.TrafficRule(service, i.callee.Session)
			return matches && rule.Percent == 0
		})
	case active != nil:
		return []*instance{active}
	}
	return nil
}

func (r *Reporter) leaseState(key registry.ProcedureKey) v1alpha1.LeaseState {
	if !r.realms.Node.HasFailover(key) {
		return ""
	}
	switch lease := r.realms.Node.LeaseOf(key); {
	case lease.Recalled:
		return v1alpha1.LeaseRecalled
	case lease.Session != 0:
		return v1alpha1.LeaseHeld
	}
	return ""
}
