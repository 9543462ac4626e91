package cluster

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

func TestStatusListsTheOlderVersionFirst(t *testing.T) {
	var o observation
	o.view.Replicas = map[string]routerstate.Replica{}
	for name, version := range map[string]string{"demo-0": "v0.10.0", "demo-1": "v0.9.0", "demo-2": "v0.10.0"} {
		o.pods = append(o.pods, podState{name: name})
		o.view.Replicas[name] = routerstate.Replica{State: &v1alpha1.RouterReplicaState{Version: version}}
	}
	if got, want := routerVersions(o, ""), "v0.9.0,v0.10.0"; got != want {
		t.Errorf("routerVersions = %s, want %s", got, want)
	}
}
