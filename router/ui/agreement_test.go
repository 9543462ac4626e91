package ui

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/linkhealth"
	"github.com/wamp-operator/wamp-operator/internal/testing/servicestates"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func TestPageAgreesWithTheView(t *testing.T) {
	servicestates.Each(t, func(c *servicestates.Case) {
		h := newHub(nowhere{})
		h.served.services = map[string]*v1alpha1.WampService{c.Service.ID(): c.Service}
		for _, name := range slices.Sorted(maps.Keys(c.States)) {
			h.peers[name] = &peer{Router: Router{Name: name}, hub: h, full: true}
			h.peers[name].take(t.Context(), &view.State{RouterState: *c.States[name]})
		}
		row := h.services(c.Service.ID())[0]
		var roles []string
		for _, instance := range row.Detail.Instances {
			roles = append(roles, instance.Role)
		}
		if !slices.Equal(roles, c.Roles) || row.Holder != c.ActiveName() {
			t.Errorf("the roles are %v, and %q is active", roles, row.Holder)
		}
		if len(c.Problems) == 0 && row.Severity != "" || len(c.Problems) > 0 && row.State != c.Problems[0].Summary {
			t.Errorf("the state is %q", row.State)
		}
	})
}

func TestBacklogOfAJobIsANotice(t *testing.T) {
	h := newHub(nowhere{})
	reading := view.Reading{Subject: view.Subject{Realm: "shop", Service: "mail"}, Topic: "com.placed", Backlog: 30}
	h.peers["a"] = &peer{hub: h, connected: true, reported: &view.Problems{Readings: []view.Reading{reading}}}
	h.mergeProblems()
	const want = "The job has yet to handle 30 events of com.placed."
	if got := h.notices(); len(got) != 1 || got[0].Text != want || got[0].Severity != noticed {
		t.Errorf("the notices are %+v", got)
	}
}

func TestBreaksOfALinkAreANotice(t *testing.T) {
	h := newHub(nowhere{})
	trouble := view.LinkTrouble{Routers: view.LinkEnds("b", "a"), Breaks: linkhealth.Breaks{Count: 6, Last: time.Now()}}
	h.peers["a"] = &peer{hub: h, connected: true, reported: &view.Problems{Links: []view.LinkTrouble{trouble}}}
	h.mergeProblems()
	const want = "The link between a and b broke 6 times"
	if got := h.notices(); len(got) != 1 || got[0].Title != want || got[0].Severity != noticed {
		t.Errorf("the notices are %+v", got)
	}
}
