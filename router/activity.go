package router

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Activity implements admin.Source.
func (r *Router) Activity(registrations []uint64) v1alpha1.RouterActivity {
	sum := r.realms.totals()
	results, failures := r.http.Answered()
	sum.results += results
	sum.failures += failures
	out := v1alpha1.RouterActivity{Replica: r.replica(), Calls: sum.results + sum.failures, Errors: sum.failures}
	for _, h := range r.realms.all() {
		calls, _ := h.dealer.OpenCalls()
		out.Open += calls
	}
	for _, id := range registrations {
		if turn, deals := r.node.Turn(wamp.ID(id)); deals {
			out.Rotations = append(out.Rotations, v1alpha1.RouterRotation{
				Registration: id, Epoch: turn.Epoch, Turns: turn.Seq, LastTurn: turn.Stamp,
			})
		}
	}
	return out
}

// Realm implements admin.Source.
func (r *Router) Realm(name, text string) (v1alpha1.RouterRealm, bool) {
	out := v1alpha1.RouterRealm{Realm: name}
	found := r.realms.get(name)
	if found == nil || found.access.Load() == nil {
		return out, false
	}
	for s := range found.handle.Sessions {
		if strings.Contains(s.AuthID, text) || strings.Contains(s.AuthRole, text) {
			out.Sessions = append(out.Sessions, v1alpha1.RouterRealmSession{
				RouterSessionState: v1alpha1.RouterSessionState{AuthID: s.AuthID, AuthRole: s.AuthRole},
				Session:            uint64(s.Session), Replica: s.Replica,
			})
		}
	}
	found.handle.Subscriptions(func(t cluster.SubscriptionInfo) bool {
		if strings.Contains(t.Topic, text) {
			out.Topics = append(out.Topics, v1alpha1.RouterTopic{
				Topic: t.Topic, Match: v1alpha1.MatchPolicy(t.Match.String()), Subscribers: len(t.Sessions),
			})
		}
		return true
	})
	out.SessionCount, out.TopicCount = len(out.Sessions), len(out.Topics)
	slices.SortFunc(out.Sessions, func(a, b v1alpha1.RouterRealmSession) int {
		return cmp.Or(strings.Compare(a.AuthID, b.AuthID), cmp.Compare(a.Session, b.Session))
	})
	slices.SortFunc(out.Topics, func(a, b v1alpha1.RouterTopic) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), strings.Compare(string(a.Match), string(b.Match)))
	})
	out.Sessions = out.Sessions[:min(len(out.Sessions), v1alpha1.MaxRouterRealmItems)]
	out.Topics = out.Topics[:min(len(out.Topics), v1alpha1.MaxRouterRealmItems)]
	return out, true
}
