package realms

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/meta"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Declare applies the settings of declared procedures to the cluster node and to the callees of this router.
func (st *Set) Declare(declared map[registry.ProcedureKey]registry.Declaration) {
	st.Node.SetDeclared(declared)
	st.declareLivenessLimits(declared)
	st.applyOverloadSettings(declared)
	st.applyElections(declared)
}

// Serve puts docs into effect. rules maps the name of each realm in docs to its compiled access rules. All other realms are
// no longer served.
func (st *Set) Serve(docs *config.Documents, rules map[string]*auth.Realm) {
	history := make(map[string][]broker.HistoryRule, len(docs.Realms))
	namespaces := make(map[string]string, len(docs.Realms))
	for _, realm := range docs.Realms {
		namespaces[realm.Spec.Realm] = realm.Namespace
		history[realm.Spec.Realm] = historyRules(realm.Spec.EventHistory)
	}
	procedures := effectiveProcedures(docs)
	st.applyCaps(docs)
	st.serve(rules, namespaces, history, st.concurrencies(proceduresOf(procedures)), measuredProcedures(procedures))
	st.countTraffic(procedures)
	st.watchAuthorizers(rules)
	st.applySessionMoves(docs.Realms)
	st.describeProcedures(proceduresOf(procedures))
}

// serve creates or updates the given realms with their access rules, namespace, event history, declared procedures and
// concurrency limits. All maps are keyed by realm name, and the limits also by registration ID. Realms without access rules
// are no longer served.
func (st *Set) serve(
	access map[string]*auth.Realm, namespaces map[string]string, history map[string][]broker.HistoryRule,
	concurrency map[string]map[wamp.ID]int, declared map[string][]dealer.Declared,
) {
	for name, rules := range access {
		found := st.Get(name)
		if found == nil {
			handle := st.Node.Realm(name)
			found = &Realm{Name: name, namespace: namespaces[name], Cluster: handle}
			found.Broker = broker.New(broker.Config{
				Name: name, Namespace: found.namespace, Realm: handle, Access: &found.Access, Limits: st.brokerLimits(name), Logger: st.Log.Logger,
			})
			crossbar := func() bool { return found.Access.Load().Crossbar() }
			found.meta = meta.New(meta.Config{Realm: handle, Broker: found.Broker, Sessions: st, Crossbar: crossbar, Replicas: st.Node.Members, Jobs: st.Jobs, Memory: st.Limits.Memory})
			found.Dealer = dealer.New(name, handle, found.meta, st.dealerLimits(name))
			found.Dealer.SetDrainTimeout(st.DrainTimeout)
			found.Dealer.SetTracer(st.Tracer)
			found.Dealer.SetLogger(st.Log.Logger)
			found.Dealer.SetCallLog(st.Calls)
			found.HTTP = httpapi.Realm{Name: name, Dealer: found.Dealer, Broker: found.Broker, Access: &found.Access}
			found.Broker.OnEviction(func(v broker.Eviction) {
				st.logouts.apply(name, v)
				found.evict(v)
				st.evictListed(found, v)
			})
			found.Broker.SetExport(st.Exporter(name))
			found.Access.Store(rules)
			found.setHistory(history[name])
			found.Dealer.SetConcurrency(concurrency[name])
			found.Dealer.SetDeclared(declared[name])
			found.Dealer.SetHasTimeouts(handle.HasTimeouts())
			st.byName.Store(name, found)
			handle.RequestKeptEvents()
		}
		found.setHistory(history[name])
		found.Broker.SetExport(st.Exporter(name))
		last := found.Access.Swap(rules)
		if last == nil { // the realm was removed and is declared again
			found.Cluster.RequestKeptEvents()
		}
		changed := last != rules
		st.killUnadmitted(found, rules)
		found.Dealer.SetHasTimeouts(found.Cluster.HasTimeouts())
		limited := found.Dealer.SetConcurrency(concurrency[name])
		if found.Dealer.SetDeclared(declared[name]) || limited {
			st.applyDeclared(found)
		}
		if changed {
			st.recheck(found, rules)
			found.HTTP.Recheck()
		}
	}
	for found := range st.All {
		if access[found.Name] == nil && found.Access.Load() != nil {
			st.remove(found)
		}
	}
}

// setHistory passes the rules of the event history to the broker, if they have changed.
func (r *Realm) setHistory(rules []broker.HistoryRule) {
	if !slices.Equal(r.history, rules) {
		r.history = rules
		r.Broker.SetHistory(rules)
	}
}

// applyDeclared applies the current settings of declared procedures to the existing registrations in a realm.
func (st *Set) applyDeclared(in *Realm) {
	for _, h := range st.allIn(in) {
		h.dealer.ApplyDeclared()
	}
}

// killUnadmitted ends the sessions that the new rules would not admit, and schedules the end of those whose secret they replace.
func (st *Set) killUnadmitted(from *Realm, rules *auth.Realm) {
	for _, h := range st.allIn(from) {
		if !rules.StillAdmits(h.identity()) {
			h.session.Kill(wamp.CloseKilled, "the realm no longer admits "+h.session.Identity.AuthID+" with this authentication method or role, or these attributes")
			continue
		}
		from.secrets.Check(h.session.Context(), rules, &h.session.Identity, h.endForReplacedSecret)
	}
}

// remove stops serving a realm and ends its sessions.
func (st *Set) remove(gone *Realm) {
	st.mu.Lock()
	gone.Access.Store(nil) // with mu held: no session joins from here on
	st.mu.Unlock()
	gone.HTTP.Recheck()
	gone.history = nil
	gone.Broker.Forget()
	for _, h := range st.allIn(gone) {
		h.session.Goodbye(wamp.CloseRealm)
	}
}

// CloseReassigned drops each realm whose name now belongs to a WampRealm of another namespace, and returns those names. Serve then
// opens them anew. The former sessions keep the closed Realm, so that nothing of theirs, such as a testament, reaches the new one.
func (st *Set) CloseReassigned(declared []*v1alpha1.WampRealm) (names []string) {
	for _, realm := range declared {
		former := st.Get(realm.Spec.Realm)
		if former == nil || former.namespace == realm.Namespace {
			continue
		}
		st.Log.Info("closing a realm that another namespace has taken over", "realm", former.Name, "from", former.namespace, "to", realm.Namespace)
		st.remove(former)
		st.forgetRealm(former)
		former.Broker.Close()
		st.Authorizers.Clear(former.Name)
		names = append(names, former.Name)
	}
	return names
}

// recheck revokes the subscriptions and registrations that the new rules of a realm no longer allow, and stops disclosing
// callers to callees that have lost that permission. Clients that support revocation are notified. It skips the sessions
// that rules no longer admits, since they are about to end.
func (st *Set) recheck(in *Realm, rules *auth.Realm) {
	stay := map[wamp.ID]*handler{}
	for _, h := range st.allIn(in) {
		if rules.StillAdmits(h.identity()) {
			stay[h.session.ID] = h
			h.broker.Recheck()
		}
	}
	if len(stay) == 0 {
		return
	}
	for procedure := range in.Cluster.Procedures {
		for _, callee := range procedure.Callees {
			h := stay[callee.Session]
			if h == nil {
				continue
			}
			h.dealer.Recheck(procedure.Registration, procedure.Match, procedure.URI)
		}
	}
}

// describeProcedures passes the declared procedures to each realm's OpenAPI document. Patterns are left out: they have no
// URI to call.
func (st *Set) describeProcedures(declared []*v1alpha1.WampProcedure) {
	all := map[string][]httpapi.Procedure{}
	for _, p := range declared {
		if p.Spec.Match == v1alpha1.MatchExact {
			described := httpapi.Procedure{URI: p.Spec.URI}
			if p.Spec.Timeout != nil {
				described.Timeout = p.Spec.Timeout.Duration
			}
			all[p.Spec.Realm] = append(all[p.Spec.Realm], described)
		}
	}
	for found := range st.All {
		found.HTTP.Describe(all[found.Name])
	}
}
