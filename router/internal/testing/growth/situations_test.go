package growth

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// situation is a test case: a load that can be generated at any size.
type situation struct {
	name string
	// n is the size of the smaller of the two runs.
	n  int
	at func(size int) load
	// grows lists the single events whose work may grow with the size, each with the reason.
	grows exceptions
}

// These constants are the sizes of the situations' smaller runs. There are fewer sessions than entries, because a
// session takes longer to set up than a call or a registration.
const (
	sessions = 30
	// entries is the number of calls, registrations or subscriptions. It is well above the 64 groups of failed calls
	// that a router keeps, so that both runs evict groups.
	entries = 150
	// Held calls beyond waiting.CreditBytes are sent only for credits, which triples the work for each. Sizes on different
	// sides of that limit would show this step as growth, so both sizes of fewHeld are below it, and both of manyHeld above.
	fewHeld  = 60
	manyHeld = 1200
)

const (
	roundRobin = "invoke: roundrobin"
	leastBusy  = "invoke: roundrobin, selection: {by: LeastBusy}"
	localFirst = "invoke: roundrobin, selection: {by: LocalFirst}"
	byKey      = "invoke: roundrobin, selection: {by: Key}"
	keyWaits   = "invoke: roundrobin, selection: {by: Key, whenBusy: Wait}"
	standby    = "invoke: first, failover: {}"
	oneAtATime = ", concurrency: 1"
	canary     = ", traffic: [{instances: 'worker-*1', percent: 10}]"
)

// exception lets the work of one event grow as n log n.
type exception struct {
	reason string
	// packages lists the packages in which the work may grow. If it is nil, the work may grow in all packages.
	packages []string
	// butNot lists functions in these packages whose work must still be constant.
	butNot []string
}

// covers reports whether the work of a function may grow.
func (e exception) covers(function string) bool {
	pkg, _, _ := strings.Cut(function, ".")
	return slices.Contains(e.packages, pkg) && !slices.Contains(e.butNot, function)
}

// exceptions has the exceptions of a situation, by operation.
type exceptions map[string]exception

// and returns a copy of the exceptions in which added applies to the given operations.
func (e exceptions) and(added exception, operations ...string) exceptions {
	all := exceptions{}
	maps.Copy(all, e)
	for _, name := range operations {
		all[name] = added
	}
	return all
}

var (
	listIsCopied = exception{
		reason:   "the list is immutable, so a callee that changes or leaves copies it; an election reads all candidates",
		packages: []string{"registry", "control", "election", "succession", "standing"},
		butNot: []string{
			"election.Machine.processElection", "election.Machine.evaluate",
			"registry.CalleeList.Holder", "registry.CalleeList.bySession",
		},
	}
	roomIsChecked = exception{reason: "after a change of the list, the credit request and the capacity of each callee are checked once"}
	keyIsWeighed  = exception{
		reason:   "rendezvous hashing weighs a key for each callee, and routers of all releases must agree on the result",
		packages: []string{"registry"},
	}
	barsAreRead = exception{
		reason:   "a key is weighed for each callee, and the path probe after a returned call reads the state of each full callee",
		packages: []string{"registry", "waiting"},
	}
)

// forEach returns exceptions for operations that must do work for each of many calls or subscribers.
func forEach(reason string, operations ...string) exceptions {
	return exceptions{}.and(exception{reason: reason}, operations...)
}

var (
	listChanges    = exceptions{}.and(listIsCopied, calleeLeaves, oldestLeaves)
	keyedCallees   = listChanges.and(keyIsWeighed, calls)
	changedStandby = listChanges.and(listIsCopied, calleeJoins, switchesOver)
	changedService = changedStandby.and(listIsCopied, procedureRegisters)
	saturated      = exceptions{}.and(roomIsChecked, calleeJoins, calleeLeaves, oldestLeaves)
	saturatedKeys  = saturated.and(barsAreRead, calls)
	lostCalls      = forEach("each call that the callee had is answered or sent again", oldestLeaves)
	movedKeys      = forEach("a share of the keys moves to or from the callee", calleeJoins, calleeLeaves, oldestLeaves)
	endedHold      = forEach("each held call is routed when its hold ends", calleeJoins)
	divertedCalls  = forEach("each call of the pattern may be for the new procedure", procedureRegisters)
	eventsToAll    = forEach("each subscriber gets the event", publishes)
)

var situations = []situation{
	{"idle callees", sessions, callees(load{fields: roundRobin}, 0), listChanges},
	{"idle callees, service", sessions, callees(load{fields: roundRobin, service: true, named: true}, 0), listChanges},
	{"idle callees, traffic", sessions, callees(load{fields: roundRobin + canary, named: true}, 0), listChanges},
	{"idle callees, LeastBusy", sessions, callees(load{fields: leastBusy}, 0), listChanges},
	{"idle callees, LocalFirst", sessions, callees(load{fields: localFirst}, 0), listChanges},
	{"idle callees, keys", sessions, callees(load{fields: byKey, keys: true}, 0), keyedCallees},
	{"standbys", sessions, callees(load{fields: standby, failover: true}, 0), changedStandby},
	{"standbys with names", sessions, callees(load{fields: standby, failover: true, named: true}, 0), changedStandby},
	{"standbys, service", sessions, callees(load{fields: "invoke: last", service: true, failover: true, named: true}, 0), changedService},
	{"working callees, LeastBusy", sessions, callees(load{fields: leastBusy}, 2), listChanges},
	{"saturated callees", sessions, callees(load{fields: roundRobin + oneAtATime}, 3), saturated},
	{"saturated callees, LeastBusy", sessions, callees(load{fields: leastBusy + oneAtATime}, 3), saturated},
	{"saturated callees, keys", sessions, callees(load{fields: byKey + oneAtATime, keys: true}, 3), saturatedKeys},
	{"saturated callees, keys that wait", sessions, callees(load{fields: keyWaits + oneAtATime, keys: true}, 3), saturatedKeys},

	{"open calls", entries, backlog(load{fields: roundRobin}), lostCalls},
	{"open calls, idempotent", entries, backlog(load{fields: "invoke: first, idempotent: true"}), lostCalls},

	{"waiting calls", entries, backlog(load{fields: roundRobin + oneAtATime}), nil},
	{"waiting calls, standbys", entries, backlog(load{fields: standby + oneAtATime, failover: true}), nil},
	{"waiting calls, service", entries, backlog(load{fields: "concurrency: 1", service: true, failover: true}), nil},
	{"waiting calls, full connection", entries, behindFullConnection, nil},
	{"waiting calls, keys", entries, backlog(load{fields: byKey + oneAtATime, keys: true}), nil},
	{"waiting calls, keys that wait", entries, backlog(load{fields: keyWaits + oneAtATime, keys: true}), movedKeys},
	{"waiting calls of a pattern", entries, backlog(load{fields: roundRobin + oneAtATime, match: "prefix", uris: true}), divertedCalls},
	{"held calls", fewHeld, held(load{fields: roundRobin + oneAtATime}), endedHold},
	{"held calls that need credits", manyHeld, held(load{fields: roundRobin + oneAtATime}), endedHold},
	{"held calls of a pattern", entries, held(load{fields: roundRobin + oneAtATime, match: "prefix", uris: true}), endedHold},
	{"procedures with held calls", entries, heldProcedures, nil},
	{"pools with held calls", entries, heldPools, nil},
	{"callers with waiting calls", sessions, waitingCallers, nil},
	{"procedures with waiting calls", entries, withBackground(waitingRegistrations("many.p%d", "", "many.p%d")), nil},
	{"patterns with waiting calls", entries, withBackground(waitingRegistrations("many..p%d", "wildcard", "many.x.p%d")), nil},

	{"procedures", entries, withBackground(registrations("many.p%d", "")), nil},
	{"declared procedures", entries, declaredProcedures, nil},
	{"prefix registrations", entries, withBackground(registrations("many.p%d.", "prefix")), nil},
	{"wildcard registrations", entries, withBackground(registrations("many..p%d", "wildcard")), nil},

	{"services", sessions, services, nil},
	{"services of two sessions", sessions, servicesOfTwoSessions, nil},

	{"subscribers", sessions, subscribers, eventsToAll},
	{"event streams", sessions, withBackground(eventStreams), nil},
	{"topics", entries, withBackground(subscriptions("many.t%d", "")), nil},
	{"prefix subscriptions", entries, withBackground(subscriptions("many.t%d.", "prefix")), nil},
	{"wildcard subscriptions", entries, withBackground(subscriptions("many..t%d", "wildcard")), nil},
}

// fewCallees is the number of callees in situations that scale something else.
const fewCallees = 3

// callees scales the number of callees, with callsPerCallee calls for each. With calls, work that grows with the product of
// both numbers is quadratic.
func callees(l load, callsPerCallee int) func(int) load {
	return func(size int) load {
		l.callees = size
		l.calls = callsPerCallee * size
		return l
	}
}

func backlog(l load) func(int) load {
	return func(size int) load {
		l.callees = fewCallees
		l.calls = size
		return l
	}
}

// held scales the number of calls that wait for the first callee.
func held(l load) func(int) load {
	l.fields += ", hold: 1m"
	return func(size int) load {
		l.calls = size
		return l
	}
}

// behindFullConnection returns a load of size calls that wait for a callee that does not read.
func behindFullConnection(size int) load {
	return load{fields: "invoke: first", calls: size, background: func(fx *fixture) {
		callee := fx.cluster.Join(fx.calleeRouter)
		_, err := callee.Register(procedure, nil, func(*wamptest.Message) { <-fx.t.Context().Done() })
		must.Succeed(fx.t, err)
		for range 30 {
			fx.other.StartCall(procedure, strings.Repeat("x", 100_000))
			fx.settle()
		}
		if fx.cluster.Metrics().Sum("calls_queued") == 0 {
			fx.t.Fatal("the connection of the callee is not full")
		}
	}}
}

// waitingCallers returns a load of size sessions that each have a waiting call.
func waitingCallers(size int) load {
	return load{fields: roundRobin + oneAtATime, callees: fewCallees, background: func(fx *fixture) {
		fx.restore()
		for range size {
			fx.call(fx.cluster.Join(fx.callerRouter), nil)
		}
	}}
}

func subscribers(size int) load {
	return load{fields: roundRobin, callees: fewCallees, subscribers: size}
}

// eventStreams opens size streams of server-sent events, each for a topic of its own.
func eventStreams(fx *fixture, size int) {
	for i := range size {
		url := fmt.Sprintf("http://%s/%s/events/many.t%d", fx.cluster.Address(fx.calleeRouter), routertest.Realm, i)
		response, err := fx.cluster.HTTP().Do(must.Value(http.NewRequestWithContext(fx.t.Context(), http.MethodGet, url, nil)))
		must.Succeed(fx.t, err)
		fx.t.Cleanup(func() { _ = response.Body.Close() })
		if response.StatusCode != http.StatusOK {
			fx.t.Fatalf("an event stream is answered with %s", response.Status)
		}
	}
}

// withBackground returns a load with a few callees, in which only the objects that background creates grow with the size.
func withBackground(background func(fx *fixture, size int)) func(int) load {
	return func(size int) load {
		return load{fields: roundRobin, callees: fewCallees, background: func(fx *fixture) { background(fx, size) }}
	}
}

// registerMany registers a URI for each number below size.
func (fx *fixture) registerMany(size int, format string, options map[string]any) {
	var answers []<-chan *wamptest.Message
	for i := range size {
		answers = append(answers, fx.provider.StartRegister(fmt.Sprintf(format, i), options, ignore))
	}
	for _, answer := range answers {
		fx.await(call{answer: answer}, "")
	}
}

func registrations(format, match string) func(*fixture, int) {
	return func(fx *fixture, size int) { fx.registerMany(size, format, matching(match)) }
}

// waitingRegistrations gives each of many registrations an open call and a waiting one.
func waitingRegistrations(format, match, callFormat string) func(*fixture, int) {
	options := map[string]any{"concurrency": 1}
	maps.Copy(options, matching(match))
	return func(fx *fixture, size int) {
		fx.registerMany(size, format, options)
		for i := range 2 * size {
			fx.other.StartCall(fmt.Sprintf(callFormat, i%size))
		}
	}
}

func declaredProcedures(size int) load {
	var documents strings.Builder
	for i := range size {
		documents.WriteString(routertest.Procedure(fmt.Sprintf("many.p%d", i), "timeout: 1m, hold: 1s, concurrency: 5"))
	}
	l := withBackground(registrations("many.p%d", ""))(size)
	l.documents = documents.String()
	return l
}

func subscriptions(format, match string) func(*fixture, int) {
	return func(fx *fixture, size int) {
		var answers []<-chan *wamptest.Message
		for i := range size {
			answers = append(answers, fx.provider.StartSubscribe(fmt.Sprintf(format, i), matching(match), ignore))
		}
		for _, answer := range answers {
			fx.await(call{answer: answer}, "")
		}
	}
}
