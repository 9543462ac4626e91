package report

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/latency"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Figures implements admin.Source.
func (r *Reporter) Figures(of *admin.ProcedureKey) v1alpha1.RouterFigures {
	out := v1alpha1.RouterFigures{Replica: r.realms.Replica}
	load := r.Load().Procedures
	if of != nil {
		load = slices.DeleteFunc(load, func(p v1alpha1.RouterProcedureLoad) bool {
			return admin.ProcedureKey{Realm: p.Realm, Match: p.Match, URI: p.URI} != *of
		})
	}
	for _, p := range load {
		figures := v1alpha1.RouterProcedureFigures{RouterProcedureLoad: p}
		id := r.registrationOf(&p)
		if realm := r.realms.Get(p.Realm); realm != nil {
			if f := realm.Dealer.FiguresOf(id); f != nil {
				c := f.Counts()
				figures.Outcomes, figures.Times = outcomes(&c), times(&c.Answered)
			}
		}
		if of != nil {
			figures.Sessions = r.calleeFigures(of, id)
		}
		out.Procedures = append(out.Procedures, figures)
	}
	return out
}

// FiguresOf implements admin.Source.
func (r *Reporter) FiguresOf(registrations []uint64, callees bool) v1alpha1.RouterFigures {
	out := v1alpha1.RouterFigures{Replica: r.realms.Replica}
	var ids []wamp.ID // the request has hashes of names, and the answer has names
	for _, hash := range registrations {
		ids = append(ids, r.realms.Node.ProcedureIDsWithHash(wamp.ID(hash))...)
	}
	for in := range r.realms.All {
		for _, id := range ids {
			f := in.Dealer.FiguresOf(id)
			if f == nil {
				continue
			}
			c := f.Counts()
			one := v1alpha1.RouterProcedureFigures{
				RouterProcedureLoad: v1alpha1.RouterProcedureLoad{Realm: in.Name, URI: f.URI, Match: v1alpha1.MatchPolicy(f.Match.String())},
				Outcomes:            outcomes(&c), Times: times(&c.Answered),
			}
			if callees {
				one.Sessions = r.calleeFigures(&admin.ProcedureKey{Realm: one.Realm, Match: one.Match, URI: one.URI}, id)
			}
			out.Procedures = append(out.Procedures, one)
		}
	}
	return out
}

func (r *Reporter) registrationOf(p *v1alpha1.RouterProcedureLoad) wamp.ID {
	match, _ := cluster.ParseMatch(string(p.Match))
	return r.realms.Node.ProcedureID(cluster.ProcedureKey{Realm: p.Realm, Match: match, URI: p.URI})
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

func times(c *latency.Counts) v1alpha1.RouterTimes {
	return v1alpha1.RouterTimes{Count: c.Count, Short: c.Zero, Seconds: c.Sum.Seconds(), Buckets: c.Buckets}
}

// calleeFigures returns the figures of the callees of a procedure that are connected here.
func (r *Reporter) calleeFigures(of *admin.ProcedureKey, id wamp.ID) (all []v1alpha1.RouterCalleeFigures) {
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
			var c latency.Counts
			served.Times.AddTo(&c)
			one.Errors, one.Timeouts, one.Times = served.Failed.Load(), served.TimedOut.Load(), times(&c)
		}
		all = append(all, one)
	}
	return all
}
