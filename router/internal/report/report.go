// Package report builds the reports that a router's administration port serves to the operator, kubectl wamp and the web
// page.
package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Reporter implements the part of admin.Source that describes realms and procedures.
type Reporter struct {
	realms          *realms.Set
	http            *httpapi.Server
	suggestions     suggestions
	silentInstances silentInstances
}

// New returns a Reporter for the realms and the HTTP API of one router.
func New(in *realms.Set, requests *httpapi.Server) *Reporter {
	return &Reporter{realms: in, http: requests}
}

// Activity implements admin.Source.
func (r *Reporter) Activity(registrations []uint64) v1alpha1.RouterActivity {
	results, failures := r.realms.AnsweredCalls()
	httpResults, httpFailures := r.http.Answered()
	failures += httpFailures
	out := v1alpha1.RouterActivity{Replica: r.realms.Replica, Calls: results + httpResults + failures, Errors: failures}
	_, open := r.realms.OpenSessionsAndCalls()
	for realm := range r.realms.All {
		out.Open += open[realm.Name] + realm.HTTP.Open()
	}
	for _, id := range registrations {
		if turn, deals := r.realms.Node.Turn(wamp.ID(id)); deals {
			out.Rotations = append(out.Rotations, v1alpha1.RouterRotation{
				Registration: id, Epoch: turn.Epoch, Turns: turn.Seq, LastTurn: turn.Stamp,
			})
		}
	}
	return out
}

// Realm implements admin.Source. The search for text ignores case.
func (r *Reporter) Realm(name, text string) (v1alpha1.RouterRealm, bool) {
	out := v1alpha1.RouterRealm{Realm: name}
	found := r.realms.Get(name)
	if found == nil || found.Access.Load() == nil {
		return out, false
	}
	text = strings.ToLower(text)
	matches := func(value string) bool { return text == "" || strings.Contains(strings.ToLower(value), text) }
	for s := range found.Cluster.Sessions {
		if matches(s.AuthID) || matches(s.AuthRole) || matches(s.Replica) || r.hasName(&s, matches) {
			out.Sessions = append(out.Sessions, v1alpha1.RouterRealmSession{
				AuthID: s.AuthID, AuthRole: s.AuthRole,
				Session: uint64(s.Session), Replica: s.Replica,
			})
		}
	}
	found.Cluster.Subscriptions(func(t registry.SubscriptionInfo) bool {
		if matches(t.Topic) {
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
	for i := range out.Sessions {
		listed := &out.Sessions[i]
		name := r.realms.Node.CalleeName(&registry.CalleeInfo{Session: wamp.ID(listed.Session)})
		listed.Instance = name.Instance
		if info, ok := found.Cluster.Session(wamp.ID(listed.Session)); ok {
			listed.Address = info.ClientAddress()
		}
		listed.Joined = r.realms.JoinedAt(wamp.ID(listed.Session))
	}
	out.Topics = out.Topics[:min(len(out.Topics), v1alpha1.MaxRouterRealmItems)]
	return out, true
}

// hasName reports whether the instance name or the client address of s matches.
func (r *Reporter) hasName(s *registry.SessionInfo, matches func(string) bool) bool {
	if !matches(s.Details) { // avoids decoding the details
		return false
	}
	name := r.realms.Node.CalleeName(&registry.CalleeInfo{Session: s.Session})
	return matches(name.Instance) || matches(s.ClientAddress())
}

// Links implements admin.Source.
func (r *Reporter) Links() v1alpha1.RouterLinks {
	return v1alpha1.RouterLinks{Replica: r.realms.Replica, Links: r.realms.Node.Links()}
}
