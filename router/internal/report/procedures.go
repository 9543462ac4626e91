package report

import (
	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Procedures implements admin.Source.
func (r *Reporter) Procedures(yield func(v1alpha1.RouterProcedureState) bool) {
	r.realms.Node.Procedures(func(info registry.ProcedureInfo) bool { return yield(r.procedureState(info)) })
}

func clusterKey(named view.ProcedureKey) registry.ProcedureKey {
	match, _ := wamp.ParseMatch(string(named.Match))
	return registry.ProcedureKey{Realm: named.Realm, Match: match, URI: named.URI}
}

// Declared implements admin.Source.
func (r *Reporter) Declared(named view.ProcedureKey) bool {
	d := r.realms.Node.Declaration(clusterKey(named))
	return d != nil && (d.Service == "" || d.Refined)
}

// Procedure implements admin.Source.
func (r *Reporter) Procedure(named view.ProcedureKey) v1alpha1.RouterProcedureState {
	key := clusterKey(named)
	info, ok := r.realms.Node.Procedure(key)
	if !ok {
		info.ProcedureKey = key
	}
	return r.procedureState(info)
}

func (r *Reporter) procedureState(info registry.ProcedureInfo) v1alpha1.RouterProcedureState {
	state := v1alpha1.RouterProcedureState{
		Realm:         info.Realm,
		URI:           info.URI,
		Match:         v1alpha1.MatchPolicy(info.Match.String()),
		Invoke:        v1alpha1.InvocationPolicy(info.Invoke.String()),
		Registration:  uint64(info.PublicID),
		Active:        info.Active,
		Term:          info.Term,
		ActiveChanges: r.activeChanges(info.ProcedureKey),
		Lease:         r.leaseState(info.ProcedureKey),
	}
	if d := r.realms.Node.Declaration(info.ProcedureKey); d != nil {
		state.Service = d.Service
	}
	for _, c := range info.Callees {
		state.Callees = append(state.Callees, r.calleeState(info.ProcedureKey, &c))
	}
	return state
}

// calleeState describes a callee of a procedure, or an instance of a service.
func (r *Reporter) calleeState(key registry.ProcedureKey, c *registry.CalleeInfo) v1alpha1.RouterCalleeState {
	name := r.realms.Node.CalleeName(c)
	callee := v1alpha1.RouterCalleeState{
		Stamp: c.Stamp, Replica: c.Replica, Session: uint64(c.Session),
		Instance: name.Instance, AuthID: name.AuthID, Address: name.Address, Unreachable: c.Unreachable, Away: c.Away,
		PodNamespace: name.PodNamespace, EjectionIgnored: c.EjectionIgnored,
	}
	if rule, ok := r.realms.Node.TrafficRule(key, c.Session); ok {
		callee.Traffic = rule.Instances
		callee.Drained = rule.Percent == 0
	}
	if !c.EjectedUntil.IsZero() {
		callee.EjectedUntil = c.EjectedUntil.Unix()
	}
	return callee
}

// activeChanges returns the last changes of the active callee of a procedure.
func (r *Reporter) activeChanges(key registry.ProcedureKey) (all []v1alpha1.RouterActiveChange) {
	changes, _ := r.realms.Node.ActiveChanges(key)
	for _, c := range changes {
		all = append(all, v1alpha1.RouterActiveChange{
			At: c.At, From: c.From.String(), To: c.To.String(), FromStamp: c.From.Stamp, ToStamp: c.To.Stamp,
			Term: c.To.Term, Cause: v1alpha1.ActiveCause(c.To.Cause),
		})
	}
	return all
}

// Callees implements admin.Source.
func (r *Reporter) Callees(named view.ProcedureKey) v1alpha1.RouterCallees {
	out := v1alpha1.RouterCallees{RouterProcedureState: r.Procedure(named)}
	if beyond := len(out.Callees) - v1alpha1.MaxRouterCallees; beyond > 0 {
		out.Callees, out.Omitted = out.Callees[:v1alpha1.MaxRouterCallees], beyond
	}
	realm := r.realms.Get(named.Realm)
	for _, c := range out.Callees {
		var who v1alpha1.RouterSessionState
		if realm != nil {
			if info, ok := realm.Cluster.Session(wamp.ID(c.Session)); ok {
				who = v1alpha1.RouterSessionState{AuthID: info.AuthID, AuthRole: info.AuthRole}
			}
		}
		out.Sessions = append(out.Sessions, who)
	}
	out.LastTurn, out.Deals = r.realms.Node.LastTurn(clusterKey(named))
	return out
}
