package cluster

import (
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func TestRejectedTokenIsNotBlamedOnTheNetwork(t *testing.T) {
	rejected := (&view.StatusError{Path: "/v1/state", Code: http.StatusUnauthorized}).Error()
	status := ready(threeRouters(func(o *observation) {
		o.view.Replicas["demo-1"] = routerstate.Replica{Trouble: rejected, RejectsToken: true}
	}))
	pod := rollout.Pod{Name: "demo-1", Outdated: true, Ready: true, Running: true, StateError: rejected, RejectsToken: true}
	update := rollout.Decide(rollout.View{Desired: 1, Pods: []rollout.Pod{pod}})
	for _, message := range []string{status.Message, update.Message} {
		if !strings.Contains(message, "demo-1 does not have the current administration token") || strings.Contains(message, "connect") {
			t.Errorf("the message is %q, want it to blame the token and not the connection", message)
		}
	}
}

func TestOneRouterIsSingular(t *testing.T) {
	for _, o := range []observation{
		{desired: 0, pods: make([]podState, 1)},
		{desired: 1, generationUnobserved: true},
		{desired: 1, pods: make([]podState, 2), generationUnobserved: true},
	} {
		messages := progressing(o).Message + ready(o).Message
		if strings.Contains(messages, "1 routers") {
			t.Errorf("the messages are %q, want the singular for one router", messages)
		}
	}
}
