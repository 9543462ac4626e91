package collisions_test

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// member is a session that has registered and subscribed to uri(0).
type member struct {
	*wamptest.Client
	ids    map[string]wamp.ID // keyed by "registration" or "subscription"
	events chan *wamptest.Message
}

func newMember(t *testing.T, c *routertest.Cluster, replica int) member {
	t.Helper()
	m := member{Client: c.Join(replica), ids: map[string]wamp.ID{}, events: make(chan *wamptest.Message, 1)}
	m.ids["registration"] = answerWith(t, m.Client, uri(0), map[string]any{"invoke": "roundrobin"}, "ok")
	var err error
	if m.ids["subscription"], err = m.Subscribe(uri(0), func(e *wamptest.Message) { m.events <- e }); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestSharedIDsAreNewAfterTheLastSessionHasLeft(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		first := newMember(t, c, 0)
		second := newMember(t, c, 1)
		expect(t, "ids at another replica", second.ids, first.ids)
		first.Kill()
		second.Kill()
		time.Sleep(time.Second)
		for kind, id := range newMember(t, c, 0).ids {
			if id == first.ids[kind] {
				t.Errorf("the %s has its old ID, want a new one", kind)
			}
		}
	})
}

func TestIDsPerSession(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"ids: PerSession", "dialect: Crossbar"} {
		documents := strings.Replace(routertest.OpenRealm, "  anonymous:", "  "+setting+"\n  anonymous:", 1)
		routertest.Everywhere(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
			members := []member{newMember(t, c, 0), newMember(t, c, 0), newMember(t, c, 1)}
			admin := c.Join(2)
			if _, err := admin.Publish(uri(0), nil); err != nil {
				t.Fatal(err)
			}
			seen := map[wamp.ID]bool{}
			for _, m := range members {
				expect(t, "id in EVENT", wamptest.Receive(t, m.events).ID, m.ids["subscription"])
				expect(t, "call", outcome(admin.Call(uri(0))), "ok")
				for kind, id := range m.ids {
					if seen[id] {
						t.Errorf("two sessions have the %s ID %d, want distinct IDs", kind, id)
					}
					seen[id] = true
					expect(t, "lookup", outcome(m.Call("wamp."+kind+".lookup", uri(0))), id)
					details, _ := outcome(admin.Call("wamp."+kind+".get", id)).(map[string]any)
					expect(t, "get with the id of another session", details["uri"], uri(0))
				}
			}
			left := members[0].Listen("wamp.registration.on_unregister", nil)
			if err := members[2].Unregister(members[2].ids["registration"]); err != nil {
				t.Fatal(err)
			}
			expect(t, "id in a meta event", wamptest.Receive(t, left).Args[1], members[0].ids["registration"])
		})
	}
}
