package view

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestConcentrations(t *testing.T) {
	for name, c := range map[string]struct {
		members   string
		sessions  map[string]int // session count of each router that responded
		instances string         // one letter for each instance, which names its router
		want      []string
	}{
		"all clients and instances are at one router":        {"abc", map[string]int{"a": 6, "b": 0, "c": 0}, "aa", []string{"All clients depend on a", "Service orders in shop: all instances depend on a"}},
		"five clients at one of three routers may be chance": {"abc", map[string]int{"a": 5, "b": 0, "c": 0}, "", nil},
		"seven clients at one of two routers may be chance":  {"ab", map[string]int{"a": 7, "b": 0}, "", nil},
		"eight clients are at one of two routers":            {"ab", map[string]int{"a": 8, "b": 0}, "", []string{"All clients depend on a"}},
		"only the instances are at one router":               {"abc", map[string]int{"a": 1, "b": 2, "c": 0}, "bb", []string{"Service orders in shop: all instances depend on b"}},
		"clients and instances are spread over routers":      {"abc", map[string]int{"a": 1, "b": 1, "c": 0}, "ab", nil},
		"one client":                {"abc", map[string]int{"a": 1, "b": 0, "c": 0}, "a", nil},
		"one router":                {"a", map[string]int{"a": 9}, "aa", nil},
		"a router has not answered": {"abc", map[string]int{"a": 9, "b": 0}, "", nil},
	} {
		states := map[string]*v1alpha1.RouterReplicaState{}
		for router, sessions := range c.sessions {
			states[router] = &v1alpha1.RouterReplicaState{Ready: true, Sessions: sessions, Members: make([]string, len(c.members))}
		}
		service := v1alpha1.RouterServiceState{Service: "orders", Realm: "shop"}
		for _, router := range c.instances {
			service.Instances = append(service.Instances, v1alpha1.RouterInstanceState{Replica: string(router)})
		}
		var got []string
		for _, problem := range ShownRisks(SingleRouterRisks([]v1alpha1.RouterServiceState{service}, states)) {
			got = append(got, problem.Title())
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: notices = %q, want %q", name, got, c.want)
		}
	}
}
