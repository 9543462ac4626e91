package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
)

func callName(ref dealer.CallRef) string {
	return calllog.Ref{Router: ref.Replica, Session: uint64(ref.Caller), Number: cmp.Or(ref.Number, uint64(ref.Request))}.String()
}

// Calls returns the oldest open calls of this router's callers, for GET /v1/calls. The parameter ofRealm filters them by
// realm, and the parameter text by URI; an empty value matches all.
func Calls(in *realms.Set, ofRealm, text string) *view.OpenCalls {
	type found struct {
		dealer.OpenCall
		realm  string
		caller *session.Session
	}
	var oldest []found
	total := 0
	trim := func() {
		slices.SortFunc(oldest, func(a, b found) int { return cmp.Compare(b.Age, a.Age) })
		oldest = oldest[:min(len(oldest), view.MaxOpenCalls)]
	}
	in.EachSession(func(realm string, s *session.Session, client *dealer.Client) {
		if ofRealm != "" && realm != ofRealm {
			return
		}
		client.EachOpenCall(func(call dealer.OpenCall) {
			if !mayMatch(call, text) {
				return
			}
			total++
			oldest = append(oldest, found{call, realm, s})
			if len(oldest) >= 8*view.MaxOpenCalls {
				trim()
			}
		})
	})
	trim()
	out := &view.OpenCalls{Omitted: total - len(oldest)}
	for _, call := range oldest {
		one := view.OpenCall{
			Realm: call.realm, DeclaredURI: call.Declared, AgeSeconds: call.Age.Seconds(),
			Session: uint64(call.caller.ID), Caller: cmp.Or(call.caller.Identity.Instance, call.caller.Identity.AuthID),
			LocalID: callName(dealer.CallRef{Caller: call.caller.ID, Request: call.Request}),
		}
		if call.Number != 0 {
			one.RemoteID = callName(dealer.CallRef{Replica: in.Replica, Number: call.Number})
		}
		out.Calls = append(out.Calls, one)
	}
	return out
}

// mayMatch reports whether call passes the URI filter text: its called or declared URI contains text, or text begins with
// the declared URI. Calls of undeclared procedures always pass, because their declared URI is empty.
func mayMatch(call dealer.OpenCall, text string) bool {
	return strings.Contains(call.URI, text) || strings.Contains(call.Declared, text) || strings.HasPrefix(text, call.Declared)
}

// Deliveries returns the callee and state of each of the named calls that is open at a callee of this router. A name is the
// call's identifier (calllog.Ref) as a string.
func Deliveries(in *realms.Set, names []string) view.Deliveries {
	wanted := map[string]bool{}
	for _, name := range names {
		wanted[name] = true
	}
	out := view.Deliveries{}
	in.EachSession(func(_ string, s *session.Session, client *dealer.Client) {
		client.EachDelivery(func(call dealer.CallRef, procedure string, running bool) {
			if name := callName(call); wanted[name] {
				out[name] = view.Delivery{Procedure: procedure, Instance: cmp.Or(s.Identity.Instance, s.Identity.AuthID), Running: running}
			}
		})
	})
	return out
}

// EndedDeliveries returns the callee and duration of each call in names that has failed, or was answered late, at a callee
// of this router.
func EndedDeliveries(in *realms.Set, names []string) view.Deliveries {
	recorded := in.Calls.Deliveries()
	out := view.Deliveries{}
	for _, name := range names {
		d, found := recorded[name]
		if found {
			out[name] = d.Describe()
		}
	}
	return out
}
