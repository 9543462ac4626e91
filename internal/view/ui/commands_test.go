package ui

import (
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func TestCommandsKeepNamesAsText(t *testing.T) {
	h := newHub(withKubectl{})
	if got := h.command("Drain", "drain", "$(id)"); len(got) != 1 || got[0].Line != "kubectl wamp drain '$(id)'" {
		t.Errorf("command() = %q, want one line with the argument in single quotes", got)
	}
	if got := h.command("Drain", "drain", "a\x15id\n"); got != nil {
		t.Errorf("a command with control characters is offered: %q", got)
	}
}

type withKubectl struct{ unreachableCluster }

func (withKubectl) CommandLine(verb string) []string { return []string{"kubectl", "wamp", verb} }

func TestCommandsOfAService(t *testing.T) {
	service := &v1alpha1.WampService{Spec: v1alpha1.WampServiceSpec{Realm: "shop", Traffic: v1alpha1.Traffic{{Instances: "old-*"}}}}
	service.Namespace = "apps"
	service.Name = "orders"
	instances := []instanceView{{Role: view.RoleActive, Holder: true}, {Role: view.RoleStandby}}
	instances[0].Instance = "--all"
	var got []string
	for _, c := range newHub(withKubectl{}).serviceCommands(service, instances) {
		got = append(got, strings.TrimPrefix(c.Line, "kubectl wamp "))
	}
	want := []string{
		"switchover --realm shop --service apps/orders",
		"drain -n apps wampservice/orders -- --all",
		"undrain -n apps wampservice/orders 'old-*'",
		"events apps/orders --details",
	}
	if !slices.Equal(got, want) {
		t.Errorf("commands = %q, want %q", got, want)
	}
}

func TestRemedyDependsOnWhetherCallsReachACallee(t *testing.T) {
	for reason, want := range map[view.Reason]string{
		view.CallsFail:     "kubectl wamp top --realm shop com.mail.send",
		view.CallsUnserved: "kubectl wamp explain -n apps wampservice/mail",
	} {
		subject := view.Subject{Realm: "shop", Service: "apps/mail", URI: "com.mail.send", Match: v1alpha1.MatchExact}
		problem := &view.Problem{Reason: reason, Subject: subject, Calls: &view.CallCounts{}}
		if got := newHub(withKubectl{}).commandsForProblem(problem); len(got) != 1 || got[0].Line != want {
			t.Errorf("%s: got %v, want %q", reason, got, want)
		}
	}
}

func TestSumOfSeriesEndsWhereAllRoutersDo(t *testing.T) {
	got := sumSeries(map[string]*view.Series{
		"a":        {First: 100, Latest: 115, Points: []view.Point{{At: 100, Calls: 1}, {At: 110, Calls: 2, P99: 3}, {At: 115, Calls: 4}}},
		"b":        {First: 110, Latest: 110, Points: []view.Point{{At: 110, Calls: 10, P99: 1}}},
		"starting": {},
	}).Points
	if want := []view.Point{{At: 100, Calls: 1}, {At: 105}, {At: 110, Calls: 12, P99: 3}}; !slices.Equal(got, want) {
		t.Errorf("sumSeries() = %v, want %v", got, want)
	}
}
