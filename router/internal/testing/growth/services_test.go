package growth

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// proceduresOfService is the number of procedures of each service in a fleet.
const proceduresOfService = 2

// fleet is a set of many WampServices in addition to the load. Each has a standby, and an active instance that holds its lease.
type fleet struct {
	fx   *fixture
	size int
	// perSession is the number of services that one session serves.
	perSession int
	// generation is part of each service's name, so incrementing it renames all services.
	generation int
	// activeRouter is the router of the active instances. It has no session of the load.
	activeRouter int
	active       []*wamptest.Client
	// leases counts the services whose active instance holds its lease.
	leases atomic.Int64
}

// services returns a load with size services, each with its own sessions.
func services(size int) load { return withFleet(size, 1) }

// servicesOfTwoSessions returns a load with size services that two sessions serve. The standby is fixture.provider.
func servicesOfTwoSessions(size int) load { return withFleet(size, size) }

func withFleet(size, perSession int) load {
	return load{fields: roundRobin, callees: fewCallees, background: func(fx *fixture) {
		f := &fleet{fx: fx, size: size, perSession: perSession, activeRouter: fx.calleeRouter + 1}
		fx.fleet = f
		f.declare(size)
		f.active = f.start(f.activeRouter, "active")
		f.awaitLeases(size)
		standbys := f.start(fx.calleeRouter, "standby")
		fx.provider = standbys[0]
		time.Sleep(time.Second)
	}}
}

// declare declares the first count services under new names.
func (f *fleet) declare(count int) {
	f.generation++
	var documents strings.Builder
	documents.WriteString(f.fx.declared)
	const header = "\n---\napiVersion: wamp-operator.io/v1alpha1\n"
	fmt.Fprintf(&documents, header+"kind: WampCluster\nmetadata: {name: test}\nspec: {replicas: %d, partitionPolicy: Majority}\n", f.fx.cluster.Size())
	for i := range count {
		fmt.Fprintf(&documents, header+"kind: WampService\nmetadata: {name: g%d-s%d}\n", f.generation, i)
		fmt.Fprintf(&documents, "spec: {clusterRef: {name: test}, realm: %s, procedures: [{uri: fleet.s%04d., match: prefix}]}\n", routertest.Realm, i)
	}
	f.fx.cluster.Declare(documents.String())
}

// start connects one instance of each service to a router. The numbers in the URIs are padded, so that both runs use
// URIs of the same length.
func (f *fleet) start(router int, name string) (sessions []*wamptest.Client) {
	uri := func(service, procedure int) string { return fmt.Sprintf("fleet.s%04d.p%d", service, procedure) }
	options := map[string]any{"invoke": "first", wampext.ReportActivityKey: true}
	var answers []<-chan *wamptest.Message
	for i := range f.size {
		if i%f.perSession == 0 {
			session := f.fx.cluster.JoinWith(router, map[string]any{"instance": fmt.Sprint(name, i)})
			session.Expect(wampext.StopSubscription, ignore) // the notices of activity
			sessions = append(sessions, session)
		}
		for p := range proceduresOfService {
			answers = append(answers, sessions[i/f.perSession].StartRegister(uri(i, p), options, ignore))
		}
	}
	for _, answer := range answers {
		f.fx.await(call{answer: answer}, "")
	}
	for i := range f.size {
		go f.keepLease(sessions[i/f.perSession], uri(i, 0))
	}
	return sessions
}

// keepLease renews a service's lease until the session ends. If the router asks for the lease back, it releases the
// lease at once.
func (f *fleet) keepLease(session *wamptest.Client, uri string) {
	running := false
	for {
		result, err := session.CallWith("wamp.service.lease", []any{uri}, map[string]any{"wait": true})
		var lease map[string]any
		if err == nil {
			lease = result.Args[0].(map[string]any)
		}
		runs := lease["held"] == true && lease["release"] != true
		switch {
		case runs && !running:
			f.leases.Add(1)
		case running && !runs:
			f.leases.Add(-1)
		}
		if !runs && (running || lease["held"] == true) {
			session.StartCall("wamp.service.release", uri)
		}
		running = runs
		switch {
		case err == nil:
		case wamptest.URI(err) == wamp.ErrInvalidArgument: // the service is not declared
			time.Sleep(handoverTime / 2)
		default:
			return
		}
	}
}

// handoverTime is long enough for all services to begin a new term. Both runs wait equally long, so that their periodic
// work is comparable.
const handoverTime = 2 * time.Second

func (f *fleet) awaitLeases(want int) {
	f.fx.t.Helper()
	time.Sleep(handoverTime)
	if got := f.leases.Load(); got != int64(want) {
		f.fx.t.Fatalf("%d jobs run after %v, want %d", got, handoverTime, want)
	}
}

func hasFleet(fx *fixture) bool { return fx.fleet != nil }

func hasFleetAndPeers(fx *fixture) bool { return hasFleet(fx) && hasPeers(fx) }

func prepareRenameAll(fx *fixture) func() {
	return func() {
		fx.fleet.declare(fx.fleet.size)
		fx.fleet.awaitLeases(fx.fleet.size)
	}
}

// prepareCreateAll declares the services for instances that are registered already.
func prepareCreateAll(fx *fixture) func() {
	fx.fleet.declare(0)
	fx.fleet.awaitLeases(0)
	return prepareRenameAll(fx)
}

// prepareRouterReplaced replaces the router of the active instances, which return at the router of their standbys.
func prepareRouterReplaced(fx *fixture) func() {
	f := fx.fleet
	return func() {
		exited := fx.cluster.Drain(f.activeRouter)
		for _, session := range f.active {
			session.End()
		}
		f.active = f.start(fx.calleeRouter, "active")
		<-exited
		fx.cluster.Start(f.activeRouter)
		f.awaitLeases(f.size)
	}
}
