package contract

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// These procedures belong to no WampService. Like charge, each takes an id and a number of milliseconds.
const (
	devicePrefix = "com.device."
	lamp         = devicePrefix + "lamp"
	heater       = devicePrefix + "heater"
	valve        = devicePrefix + "valve"
)

// gateway is the program programs/gateway*. Its commands are add, ready and remove for one device, and follow for plans of several
// threads. With OWNER, its hook refuses all other callers.
type gateway struct {
	*process
	commands int
}

func (f *fleet) gateway(name string, env ...string) *gateway {
	f.t.Helper()
	p := startProcess(f.t, name, f.gatewayCommand, slices.Concat(f.env, f.settings(name), env)...)
	p.first("ready", "")
	return &gateway{process: p}
}

func (g *gateway) command(action, uri string, args ...any) command {
	g.commands++
	return callOf(fmt.Sprint(action, "-", g.commands), uri, args...).as(action)
}

// succeed runs a command for a device, and fails the test if the gateway gets an error.
func (g *gateway) succeed(action, uri string) {
	g.t.Helper()
	if answer := g.do(g.command(action, uri)); answer.Error != "" {
		g.t.Fatalf("%s of %s at %s: %s", action, uri, g.name, answer.Error)
	}
}

// add adds devices, and waits until the router has accepted each.
func (g *gateway) add(uris ...string) {
	g.t.Helper()
	for _, uri := range uris {
		g.succeed("add", uri)
		g.succeed("ready", uri)
	}
}

// awaitDevices waits until the router of each peer lists exactly the given devices.
func (f *fleet) awaitDevices(peers []*client.Client, want ...string) {
	f.t.Helper()
	want = slices.Sorted(slices.Values(want))
	for _, peer := range peers {
		awaitVerdict(f.t, func() error {
			if listed := f.procedures(peer, devicePrefix); !slices.Equal(listed, want) {
				return fmt.Errorf("a router lists %q, want %q", listed, want)
			}
			return nil
		})
	}
}

// A device appears at a second gateway before the first has removed it. Its calls then reach the second, and none fails.
func deviceMoves(t *testing.T, f *fleet) {
	f.start(setup{routers: 3})
	one := f.gateway("one", addressEnv(f.address(0)))
	two := f.gateway("two", addressEnv(f.address(1)))
	caller := f.caller(addressEnv(f.address(2)))
	one.add(lamp)
	f.awaitDevices([]*client.Client{f.peer(1)}, lamp)

	const taken = "wamp.error.procedure_already_exists"
	two.succeed("add", lamp)
	if answer := two.do(two.command("ready", lamp)); answer.Error != taken {
		t.Errorf("the second gateway's ready ended with %q, want %s", answer.Error, taken)
	}
	caller.begin(callOf("open", lamp, "open", 500))
	one.first("executed", "open")
	one.succeed("remove", lamp)
	if got := caller.receipt("open"); got.Instance != "one" {
		t.Errorf("the open call was answered by %s, want gateway one", got.Instance)
	}

	l := load{caller: caller, next: callsOf(lamp), begun: 1}
	l.until("a call to reach the second gateway", func() bool { return len(two.all("executed", "")) > 0 })
	l.verify(one.process, two.process)
	if got := caller.probe(lamp); got.Instance != "two" {
		t.Errorf("a call after the move was answered by %s, want gateway two", got.Instance)
	}
	two.succeed("ready", lamp)
	if lines := strings.Count(two.log(), taken); lines != 1 {
		t.Errorf("the second gateway has logged the refusal %d times, want once", lines)
	}
	two.stop()
}

// callsOf returns a load's calls of a device.
func callsOf(uri string) func(id string, number int) command {
	return func(id string, number int) command { return callOf(id, uri, id, number%30) }
}

// A router's planned stop fails no call of a device. After a crash the device returns, but not those that were removed before or
// during the outage.
func routerStopsAndCrashes(t *testing.T, f *fleet) {
	f.start(setup{routers: 3})
	fronts := []*testproxy.Proxy{f.startProxy(0), f.startProxy(1)}
	g := f.gateway("gateway", addressEnv(fronts[0].URL(), fronts[1].URL()), "WAMP_MAX_BACKOFF=30")
	first := slices.IndexFunc(fronts, func(fr *testproxy.Proxy) bool { return fr.Forwarded.Load() > 0 })
	second := 1 - first
	g.add(lamp, heater, valve)

	l := load{caller: f.caller(addressEnv(f.address(first), f.address(2))), next: callsOf(lamp)}
	l.awaitProgress()
	l.during("the router to stop", func() error { return f.routers[first].Terminate(patience) })
	f.startRouter(first)
	l.during("the router to be ready", func() error { return f.awaitReady(first) })
	l.awaitProgress()
	l.verify(g.process)

	g.succeed("remove", heater)
	fronts[first].Hold()
	must.Succeed(t, f.routers[second].Kill())
	g.succeed("remove", valve)
	fronts[first].Release()
	l.caller.probe(lamp)
	f.awaitDevices([]*client.Client{f.peer(first), f.peer(2)}, lamp)
}

// The hook of a gateway also guards a procedure that was added after the start.
func hookRefusesStranger(t *testing.T, f *fleet) {
	f.start(setup{
		routers:   3,
		realm:     "principals: [{authid: alice, role: all, ticket: {secretRef: {name: secret, key: value}}}]",
		documents: fmt.Sprintf(secretDocument, "ticket"),
	})
	g := f.gateway("gateway", addressEnv(f.address(0)), "OWNER=alice")
	g.add(lamp)
	owner := f.caller(addressEnv(f.address(1)), "WAMP_AUTHID=alice", "WAMP_TICKET_FILE="+f.write("ticket", "ticket"))
	owner.probe(lamp)

	_, err := f.peer(2).Call(t.Context(), lamp, "stranger", 0, client.CallOptions{Retry: true, Timeout: patience})
	if !errors.Is(err, &client.Error{URI: "com.device.error.stranger"}) {
		t.Errorf("the stranger's call ended with %v, want the hook's error", err)
	}
	if len(g.all("executed", "stranger")) > 0 {
		t.Error("the handler has run for the stranger")
	}
}

// A bad URI or option, or a URI that has a handler, is an error at the call, also without a connection. It registers nothing.
func badRegistrations(t *testing.T, f *fleet) {
	f.start(setup{})
	fr := f.startProxy(0)
	g := f.gateway("gateway", addressEnv(fr.URL()))
	g.add(lamp)
	fr.Hold()
	fr.Disconnect()
	for _, mistake := range []struct {
		uri     string
		options map[string]any
		// named is the cause that the error has to name.
		named string
	}{
		{uri: "com.device.two words", named: "two words"},
		{uri: "com.device..heater", named: "com.device..heater"},
		{uri: lamp, named: lamp},
		{uri: heater, options: map[string]any{"invoke": "fastest"}, named: "fastest"},
		{uri: heater, options: map[string]any{"match": "regex"}, named: "regex"},
		{uri: heater, options: map[string]any{"concurrency": -1}, named: "concurrency"},
	} {
		add := g.command("add", mistake.uri)
		maps.Copy(add.Kwargs, mistake.options)
		if answer := g.do(add); !strings.Contains(strings.ToLower(answer.Error), mistake.named) {
			t.Errorf("adding %q with %v gave the error %q, want one that names %q", mistake.uri, mistake.options, answer.Error, mistake.named)
		}
	}
	fr.Release()
	g.add(valve)
	f.awaitDevices([]*client.Client{f.peer(0)}, lamp, valve)
}

// deviceStep adds a device, or removes it if the gateway has it.
type deviceStep struct {
	URI   string `json:"uri"`
	Pause int    `json:"pause"` // in milliseconds, after the step
}

const (
	deviceThreads    = 4
	devicesPerThread = 4
	stepsPerPlan     = 40
)

func randomDevice(random *rand.Rand, thread int) string {
	return fmt.Sprintf("%s%d.%d", devicePrefix, thread, random.IntN(devicesPerThread))
}

// randomPlans returns a plan for each thread, and changes devices to the set that the gateway has after them.
func randomPlans(random *rand.Rand, devices map[string]bool) []any {
	var plans []any
	for thread := range deviceThreads {
		var plan []deviceStep
		for range stepsPerPlan {
			// Most steps have no pause, so that a device changes again while its request is open.
			step := deviceStep{URI: randomDevice(random, thread), Pause: max(0, random.IntN(30)-20)}
			plan = append(plan, step)
			if devices[step.URI] {
				delete(devices, step.URI)
			} else {
				devices[step.URI] = true
			}
		}
		plans = append(plans, plan)
	}
	return plans
}

// callDevice calls a device once, and returns an error unless that device's own handler answers.
func callDevice(ctx context.Context, peer *client.Client, uri string) error {
	result, err := peer.Call(ctx, uri, "call", 1)
	if err != nil {
		return err
	}
	var answer struct{ URI string }
	if err := result.Decode(&answer); err != nil || answer.URI != uri {
		return fmt.Errorf("the call of %s returned %v", uri, result.Args())
	}
	return nil
}

// Several threads add and remove devices at random, beside calls and reconnects. The routers then list exactly the gateway's devices.
func randomDevices(t *testing.T, f *fleet) {
	random := rand.New(rand.NewPCG(testrun.Seed(t), 0))
	f.start(setup{routers: 3})
	fronts := []*testproxy.Proxy{f.startProxy(0), f.startProxy(1), f.startProxy(2)}
	peers := []*client.Client{f.peer(0), f.peer(1), f.peer(2)}
	g := f.gateway("gateway", addressEnv(fronts[0].URL(), fronts[1].URL(), fronts[2].URL()))
	devices := map[string]bool{}
	for round := range testrun.ByLevel(6, 6, 40) {
		follow := g.command("follow", "", randomPlans(random, devices)...)
		// A reconnect registers everything anew, which would hide a fault. So only each third round has one.
		reconnects := round%3 == 1
		disconnectAt := time.Now().Add(time.Duration(random.IntN(40)) * time.Millisecond)
		calls := rand.New(rand.NewPCG(random.Uint64(), 0))
		g.begin(follow)
		disconnected := !reconnects
		testwait.Until(t, patience, "the gateway to follow its plans", func() bool {
			if !disconnected && time.Now().After(disconnectAt) {
				for _, fr := range fronts {
					fr.Disconnect()
				}
				disconnected = true
			}
			uri := randomDevice(calls, calls.IntN(deviceThreads))
			err := callDevice(t.Context(), peers[calls.IntN(len(peers))], uri)
			lost := reconnects && errors.Is(err, client.ErrCanceled)
			if err != nil && !lost && !errors.Is(err, client.ErrNotExecuted) {
				t.Errorf("in round %d, the call of %s ended with %v, want a result or a router's refusal", round, uri, err)
			}
			return disconnected && len(g.all("answer", follow.ID)) > 0
		})
		if failure := g.first("answer", follow.ID).Error; failure != "" {
			t.Fatalf("in round %d, the gateway got the error %s", round, failure)
		}
		for uri := range devices {
			awaitVerdict(t, func() error { return callDevice(t.Context(), peers[0], uri) })
		}
		f.awaitDevices(peers, slices.Collect(maps.Keys(devices))...)
	}
	g.stop()
	f.awaitDevices(peers)
}
