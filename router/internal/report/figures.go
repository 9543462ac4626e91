package report

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Figures implements admin.Source. It returns the call statistics of one procedure and its callees, or of all declared
// procedures if the key is nil.
func (r *Reporter) Figures(of *view.ProcedureKey) v1alpha1.RouterFigures {
	out := v1alpha1.RouterFigures{Replica: r.realms.Replica}
	load := r.Load().Procedures
	if of != nil {
		declared := r.realms.Node.DeclaredAs(clusterKey(*of)) // a procedure that matches a service's pattern is counted under that pattern
		load = slices.DeleteFunc(load, func(p v1alpha1.RouterProcedureLoad) bool {
			return clusterKey(view.ProcedureKey{Realm: p.Realm, Match: p.Match, URI: p.URI}) != declared
		})
	}
	overloads := r.overloads()
	for _, p := range load {
		overload := overloads[clusterKey(view.ProcedureKey{Realm: p.Realm, Match: p.Match, URI: p.URI})]
		figures := v1alpha1.RouterProcedureFigures{
			RouterProcedureLoad: p,
			Backlog:             overload.Backlog,
			BacklogMillis:       overload.BacklogMillis,
			RecentRefusals:      overload.RecentRefusals,
			Remedy:              overload.Remedy,
		}
		id := r.registrationOf(&p)
		if realm := r.realms.Get(p.Realm); realm != nil {
			if f := realm.Dealer.FiguresOf(id); f != nil {
				c := f.Counts()
				figures.Outcomes, figures.Times = outcomes(&c), times(&c.Answered)
				if of != nil || !r.realms.IsLargeService(p.Service) || realm.Dealer.HasTrafficCalls(id) {
					figures.Traffic = trafficStats(realm.Dealer, id)
				}
			}
		}
		if of != nil {
			figures.Sessions = r.calleeStats(of, r.realms.Node.ProcedureID(clusterKey(*of)))
		}
		out.Procedures = append(out.Procedures, figures)
	}
	return out
}

// FiguresOf implements admin.Source. It returns the call statistics of the declared procedures with the given registration
// IDs.
func (r *Reporter) FiguresOf(registrations []uint64, callees bool) v1alpha1.RouterFigures {
	out := v1alpha1.RouterFigures{Replica: r.realms.Replica}
	var ids []wamp.ID // a registration ID is a hash of the name, so it may match several procedures
	for _, hash := range registrations {
		ids = append(ids, r.realms.Node.ProcedureIDsWithHash(wamp.ID(hash))...)
	}
	for in := range r.realms.All {
		for _, id := range ids {
			f := in.Dealer.FiguresOf(id)
			if f == nil {
				out.Procedures = append(out.Procedures, r.patternMatchedStats(in, id, callees)...)
				continue
			}
			c := f.Counts()
			one := v1alpha1.RouterProcedureFigures{
				Realm: in.Name, URI: f.URI, Match: v1alpha1.MatchPolicy(f.Match.String()),
				Outcomes: outcomes(&c), Times: times(&c.Answered),
			}
			if callees {
				one.Traffic = trafficStats(in.Dealer, id)
				one.Sessions = r.calleeStats(&view.ProcedureKey{Realm: one.Realm, Match: one.Match, URI: one.URI}, id)
			}
			out.Procedures = append(out.Procedures, one)
		}
	}
	return out
}

func (r *Reporter) registrationOf(p *v1alpha1.RouterProcedureLoad) wamp.ID {
	match, _ := wamp.ParseMatch(string(p.Match))
	return r.realms.Node.ProcedureID(registry.ProcedureKey{Realm: p.Realm, Match: match, URI: p.URI})
}

func outcomes(c *dealer.FigureCounts) map[string]uint64 {
	all := map[string]uint64{}
	for how, n := range c.Outcomes {
		if n > 0 {
			all[dealer.Outcome(how).String()] = n
		}
	}
	return all
}

func times(c *calllog.Durations) v1alpha1.RouterTimes {
	return v1alpha1.RouterTimes{Count: c.Count, Short: c.Zero, Seconds: c.Seconds, Buckets: c.Buckets}
}

// calleeStats returns the call statistics of a procedure's callees at this router.
func (r *Reporter) calleeStats(of *view.ProcedureKey, id wamp.ID) (all []v1alpha1.RouterCalleeFigures) {
	here := r.realms.Replica
	for _, callee := range r.Procedure(*of).Callees {
		if callee.Replica != here || len(all) == v1alpha1.MaxRouterCallees {
			continue
		}
		one := v1alpha1.RouterCalleeFigures{Session: callee.Session}
		s, client, _, ok := r.realms.Session(wamp.ID(callee.Session))
		if ok {
			one.AuthID = s.Identity.AuthID
			if peer := s.Info().Peer; peer != nil {
				one.Peer = peer.String()
			}
		} else if client = r.realms.Services.Callee(wamp.ID(callee.Session)); client == nil {
			continue
		}
		one.Running, one.Waiting = client.Calls(id)
		if served := client.Served(id); served != nil {
			var c calllog.Durations
			served.Times.AddTo(&c)
			one.Errors, one.Timeouts, one.Times = served.Failed.Load(), served.TimedOut.Load(), times(&c)
		}
		all = append(all, one)
	}
	return all
}

// patternMatchedStats returns the call statistics of a procedure that is declared only by a pattern of a WampService, and nil for
// any other procedure. Callers' routers count only by pattern, so it sums the statistics of this router's callees.
func (r *Reporter) patternMatchedStats(in *realms.Realm, id wamp.ID, callees bool) []v1alpha1.RouterProcedureFigures {
	info, registered := in.Cluster.Registration(id)
	if !registered {
		return nil
	}
	declared := r.realms.Node.DeclaredAs(info.ProcedureKey)
	if declared == info.ProcedureKey {
		return nil
	}
	key := view.ProcedureKey{Realm: in.Name, Match: v1alpha1.MatchPolicy(info.Match.String()), URI: info.URI}
	sum := v1alpha1.RouterProcedureFigures{
		Realm: key.Realm, URI: key.URI, Match: key.Match,
		Outcomes: map[string]uint64{},
	}
	sessions := r.calleeStats(&key, id)
	for _, callee := range sessions {
		sum.Times = view.SumTimes(sum.Times, callee.Times)
		sum.Outcomes[dealer.Failed.String()] += callee.Errors
		sum.Outcomes[dealer.TimedOut.String()] += callee.Timeouts
		sum.Outcomes[dealer.OK.String()] += callee.Times.Count - min(callee.Times.Count, callee.Errors+callee.Timeouts)
	}
	if callees {
		sum.Sessions = sessions
		sum.Traffic = trafficStats(in.Dealer, r.realms.Node.ProcedureID(declared))
	}
	return []v1alpha1.RouterProcedureFigures{sum}
}

func trafficStats(d *dealer.Dealer, id wamp.ID) []v1alpha1.RouterTrafficFigures {
	var all []v1alpha1.RouterTrafficFigures
	for instances, counts := range d.TrafficCounts(id) {
		var took calllog.Durations
		counts.Times.AddTo(&took)
		all = append(all, v1alpha1.RouterTrafficFigures{Instances: instances, Errors: counts.Failed.Load(), Timeouts: counts.TimedOut.Load(), Times: times(&took)})
	}
	slices.SortFunc(all, func(a, b v1alpha1.RouterTrafficFigures) int { return strings.Compare(a.Instances, b.Instances) })
	return all
}
