package ui

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// hubWithFailingCalls returns a hub whose router reports failed calls of orders.place, below the prefix of a service.
func hubWithFailingCalls() *hub {
	subject := view.Subject{Realm: "shop", Service: "orders", URI: "orders.", Match: v1alpha1.MatchPrefix}
	problems := view.EvaluateCalls(subject, &view.CallCounts{All: 10, Errors: 10, Failing: []string{"orders.place"}})
	h := newHub(unreachableCluster{})
	h.peers["a"] = &peer{hub: h, connected: true, reportedProblems: &view.Problems{Problems: problems}}
	h.mergeProblems()
	return h
}

func TestFailingCallsMarkOnlyTheCalledProcedure(t *testing.T) {
	h := hubWithFailingCalls()
	for uri, want := range map[string]string{"orders.place": "calls fail", "orders.get": ""} {
		key := view.ProcedureKey{Realm: "shop", Match: v1alpha1.MatchExact, URI: uri}
		h.registered[key] = v1alpha1.RouterProcedureState{Service: "orders", Callees: make([]v1alpha1.RouterCalleeState, 2)}
		if got := h.procedure(key).Note; got != want {
			t.Errorf("%s has the note %q, want %q", uri, got, want)
		}
	}
}

func TestLostRouterIsTheFirstProblem(t *testing.T) {
	h := hubWithFailingCalls()
	h.peers = map[string]*peer{"b": {Router: Router{Name: "b"}, hub: h, streamError: "connection refused"}}
	if got := h.problems(); len(got) != 2 || got[0].Title != "b is out of reach" {
		t.Errorf("the problems are %+v, want two, the first about router b", got)
	}
}

func TestNoticesWithOneTitleAreOneCard(t *testing.T) {
	h := newHub(unreachableCluster{})
	ended := &view.EndedCalls{}
	for _, errorURI := range []string{"com.sold_out", "com.closed"} {
		kind := view.CallKind{Cause: view.CauseApplicationError, Realm: "shop", URI: "com.buy", Error: errorURI}
		ended.Groups = append(ended.Groups, view.CallGroup{CallKind: kind, Count: 1, Last: time.Now()})
	}
	h.peers["a"] = &peer{hub: h, connected: true, failedCalls: ended}
	if got := h.notices(); len(got) != 1 || !strings.Contains(got[0].Text, "com.sold_out") || !strings.Contains(got[0].Text, "com.closed") {
		t.Errorf("the notices are %+v, want one with both errors", got)
	}
}
