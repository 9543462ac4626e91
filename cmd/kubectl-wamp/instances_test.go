package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// largePool is a pool of the workers w-0 to w-20, one more than a status lists. The WampProcedure pool and the WampService
// billing both have them. The service has drained the instance old.
type largePool struct {
	// unreachable makes connections to the router fail.
	unreachable bool
	// omitted is the number of further instances of the service, which the router does not list either.
	omitted int
	// lacked is a procedure of the service that only w-20 has, or "".
	lacked string
}

func (pool largePool) plugin(t *testing.T) *plugin {
	t.Helper()
	const workers = v1alpha1.MaxListedCallees + 1
	service := exampleService("billing")
	service.Spec.Traffic = v1alpha1.Traffic{{Instances: "old"}}
	service.Status.Instances = int32(workers + pool.omitted)
	service.Status.InstanceList = nil
	procedure := &v1alpha1.WampProcedure{
		Namespace: "shop", Name: "pool",
		Spec:   v1alpha1.WampProcedureSpec{ClusterRef: service.Spec.ClusterRef, Realm: "realm1", URI: "com.work"},
		Status: v1alpha1.WampProcedureStatus{Callees: workers},
	}
	state := v1alpha1.RouterState{
		Complete:   true,
		Router:     &v1alpha1.RouterReplicaState{Replica: "demo-0", Ready: true, Members: []string{"demo-0"}},
		Procedures: []v1alpha1.RouterProcedureState{{Realm: "realm1", URI: "com.work", Match: "exact", Invoke: "roundrobin"}},
		Services:   []v1alpha1.RouterServiceState{{Service: service.ID(), Realm: "realm1", Invoke: "roundrobin", Omitted: pool.omitted}},
	}
	for i := range uint64(workers) {
		callee := v1alpha1.RouterCalleeState{Stamp: i + 1, Replica: "demo-0", Session: i + 1, Instance: fmt.Sprint("w-", i)}
		instance := v1alpha1.RouterInstanceState{RouterCalleeState: callee}
		if i < v1alpha1.MaxListedCallees {
			if pool.lacked != "" {
				instance.Lacks = 1
				instance.Lacked = v1alpha1.NewURIList(pool.lacked)
			}
			listed := v1alpha1.InstanceStatus{CalleeStatus: calleeStatus(&callee), Lacks: int32(instance.Lacks), LackedProcedures: instance.Lacked}
			procedure.Status.CalleeList = append(procedure.Status.CalleeList, listed.CalleeStatus)
			service.Status.InstanceList = append(service.Status.InstanceList, listed)
		}
		state.Procedures[0].Callees = append(state.Procedures[0].Callees, callee)
		state.Services[0].Instances = append(state.Services[0].Instances, instance)
	}
	router := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/state" {
			serveAdminAPI(w, r)
			return
		}
		_ = json.NewEncoder(w).Encode(state)
	}))
	t.Cleanup(router.Close)
	p := newFakePlugin(t, interceptor.Funcs{}, service, procedure)
	s, _ := p.connect(p)
	s.Dial = func(ctx context.Context, _, _ string, _ int) (net.Conn, error) {
		if pool.unreachable {
			return nil, errors.New("pods/portforward is forbidden")
		}
		return (&net.Dialer{}).DialContext(ctx, "tcp", router.Listener.Addr().String())
	}
	return p
}

func TestDrainChecksPoolsThatTheStatusListsInPart(t *testing.T) {
	for _, test := range []struct {
		pool       largePool
		line, says string
		fails      bool
	}{
		{largePool{}, "drain pool w_3", `has an instance name that matches "w_3"`, true},
		{largePool{}, "drain billing w_3", `has an instance name that matches "w_3"`, true},
		{largePool{}, "drain pool w-20", "drained w-20", false},
		{largePool{}, "drain billing w-20", "drained w-20", false},
		{largePool{}, "drain pool w-*", "would be left", true},
		{largePool{}, "drain billing w-*", "would be left", true},
		{largePool{}, "undrain billing odl", `drains ["old"], but not "odl"`, true},
		{largePool{}, "undrain billing w-20", "is not drained", false},
		{largePool{lacked: "com.example.refund"}, "drain billing w-20", "would serve com.example.refund", true},
		{largePool{lacked: "com.example.refund"}, "drain billing w-3", "drained w-3", false},
		{largePool{unreachable: true}, "drain pool w-3", "drained w-3", false},
		{largePool{unreachable: true}, "drain pool w-20", "portforward is forbidden; use --force", true},
		{largePool{unreachable: true}, "drain pool w-20 --force", "drained w-20", false},
		{largePool{omitted: 5}, "drain billing w-20", "drained w-20", false},
		{largePool{omitted: 5}, "drain billing w-21", "the routers omit 5; use --force", true},
	} {
		out, err := run(test.pool.plugin(t), strings.Fields(test.line)...)
		if err != nil {
			out = err.Error()
		}
		if (err != nil) != test.fails || !strings.Contains(out, test.says) {
			t.Errorf("%s in %+v: %q (error: %v), want %q", test.line, test.pool, out, err != nil, test.says)
		}
	}
}
