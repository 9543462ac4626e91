package ui

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func TestJournalHasOnlyRealTakeOvers(t *testing.T) {
	// A report is one router's view of the members and callees, with one letter for each. Routers a, b and c have one callee each,
	// and the first callee listed is active.
	type report struct{ router, members, callees string }
	for name, tc := range map[string]struct {
		reports []report
		want    []string
	}{
		"the reporting router is cut off": {
			[]report{{"a", "abc", "bc"}, {"b", "bc", "bc"}, {"c", "bc", "bc"}, {"a", "ac", "c"}, {"a", "abc", "bc"}}, []string{"a to b"},
		},
		"the reporting router is frozen": {[]report{{"b", "bc", "bc"}, {"c", "bc", "bc"}}, []string{"a to b"}},
		"the next reporting router lags behind": {
			[]report{{"a", "abc", "bc"}, {"a", "", "bc"}, {"b", "bc", "bc"}, {"b", "bc", "c"}}, []string{"a to b", "b to c"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHub(unreachableCluster{})
			for _, r := range append([]report{{"a", "abc", "abc"}, {"b", "abc", "abc"}, {"c", "abc", "abc"}}, tc.reports...) {
				first := h.peers[r.router] == nil
				if first {
					h.peers[r.router] = &peer{Name: r.router, hub: h, hasFullStream: true}
				}
				p := v1alpha1.RouterProcedureState{Invoke: v1alpha1.InvokeFirst, Active: uint64(r.callees[0])}
				for _, c := range r.callees {
					p.Callees = append(p.Callees, v1alpha1.RouterCalleeState{Stamp: uint64(c), Replica: string(c)})
				}
				h.peers[r.router].applyLine(t.Context(), &view.State{
					Complete: first, Procedures: []v1alpha1.RouterProcedureState{p},
					Router: &v1alpha1.RouterReplicaState{Ready: r.members != "", Members: strings.Split(r.members, "")}})
			}
			var got []string
			for _, e := range h.journal.events {
				if e.Kind == "takeover" {
					got = append(got, fmt.Sprintf("%s to %s", e.From.Replica, e.Replica))
				}
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("take-overs %q, want %q", got, tc.want)
			}
		})
	}
}
