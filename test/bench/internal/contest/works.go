package contest

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// Work is a workload that each server runs. See load.Spec for its fields.
type Work struct {
	Callers, InFlight, Callees int
	wire.Payload
	Events bool
	Policy string // invocation policy; if empty, Config.Policy applies
	// Setting, if set, is a further field of the WampProcedure, in YAML.
	Setting string
	// Service declares the procedure in a WampService.
	Service bool
	// Rate and Bulk are set only in steadyWorks; see load.Spec.
	Rate, Bulk int
	// Only, if set, is the only configuration of wamp-router that runs this workload.
	Only Entry
}

func (w Work) String() string {
	if w.Events {
		name := fmt.Sprintf("events of %v to %d", w.Payload, w.Callees)
		return name + map[wire.Protocol]string{
			wire.Converted: ", converted", wire.SecureWeb: ", wss", wire.EventStream: ", server-sent", wire.DeflatedWeb: ", compressed",
		}[w.Only.Protocol]
	}
	name := fmt.Sprintf("%dx%d %v", w.Callers, w.InFlight, w.Payload)
	if w.Rate > 0 {
		name = fmt.Sprintf("steady %d calls/s", w.Callers*w.Rate)
	}
	if w.Bulk > 0 {
		name += " beside bulk"
	}
	if w.Policy != "" {
		name += " " + w.Policy
	}
	if w.Service {
		name += ", WampService"
	}
	if w.secure() {
		name += ", wss"
	}
	if w.Setting != "" {
		name += fmt.Sprintf(", %s, %d callees", w.Setting, w.Callees)
	}
	return name
}

// secure reports whether clients connect with TLS.
func (w Work) secure() bool { return w.Only.Protocol == wire.SecureWeb }

// activeCallees returns how many callees get calls under a policy. nats-server is measured with only that many, because
// a queue group has no standby. It would spread the calls over all callees, and so batch fewer in each write.
func (w Work) activeCallees(policy string) int {
	if !w.Events && (policy == "first" || policy == "last") {
		return 1
	}
	return w.Callees
}

func calls(callers, inFlight, callees, size int) Work {
	return Work{Callers: callers, InFlight: inFlight, Callees: callees, Size: size}
}

func rotation(callers, inFlight, records int, p wire.Protocol, replicas int) Work {
	return Work{
		Callers: callers, InFlight: inFlight, Callees: 4, Records: records,
		Policy: "roundrobin", Only: Entry{Ours, p, replicas},
	}
}

// service returns a workload for a WampService with an instance at each of three routers.
func service(callers, inFlight int, policy string, p wire.Protocol) Work {
	return Work{
		Callers: callers, InFlight: inFlight, Callees: 3, Records: 2,
		Policy: policy, Service: true, Only: Entry{Ours, p, 3},
	}
}

// oneAtATime is the setting with which a callee gets its next call when it has answered the last one.
const oneAtATime = "concurrency: 1"

// saturatedPool returns a workload in which every worker is busy and calls wait.
func saturatedPool(workers int) Work {
	return Work{
		Callers: 8, InFlight: 256, Callees: workers, Records: 1,
		Policy: "roundrobin", Setting: oneAtATime, Only: Entry{Ours, wire.RawJSON, 1},
	}
}

// standby is the workload of the README's example.
var standby = Work{
	Callers: 8, InFlight: 16, Callees: 2, Records: 1,
	Policy: "first", Setting: "idempotent: true", Only: Entry{Ours, wire.Web, 3},
}

func events(burst, subscribers, records int, p wire.Protocol) Work {
	return Work{Events: true, InFlight: burst, Callees: subscribers, Records: records, Only: Entry{Ours, p, 1}}
}

// chineseEvents is the workload in which checking UTF-8 weighs most.
var chineseEvents = Work{
	Events: true, InFlight: 64, Callees: 1, Size: 4 << 10, Chinese: true, Only: Entry{Ours, wire.RawJSON, 1},
}

var (
	one   = calls(1, 1, 1, 16)
	many  = calls(8, 16, 4, 16)
	crowd = calls(64, 1, 4, 16)
	large = calls(8, 16, 4, 64<<10)
)

// Works lists all workloads. aim is the target for the first entry's CPU time, as a share of nats-server's, or 0 if there is no target.
var Works = []struct {
	Work
	aim     float64
	summary bool // whether the summary table shows this workload
}{
	{one, 0.7, true}, {calls(1, 1, 1, 1<<10), 0, false}, {calls(1, 1, 1, 64<<10), 0, false},
	{many, 0.36, true}, {calls(8, 16, 4, 1<<10), 0, false}, {large, 0, true},
	{calls(8, 64, 8, 16), 0, false}, {crowd, 0.4, true},
	{rotation(8, 16, 1, wire.RawJSON, 1), 0.36, true},
	{rotation(64, 1, 1, wire.RawJSON, 3), 0.65, true},
	{rotation(8, 16, 45, wire.Web, 1), 1, true},
	{standby, 0, true},
	{service(9, 16, "roundrobin", wire.RawJSON), 0.6, true},
	{service(9, 16, "first", wire.RawJSON), 0.6, true},
	{service(63, 1, "roundrobin", wire.RawJSON), 0.65, true},
	{service(63, 1, "first", wire.RawJSON), 0.65, true},
	{service(3, 1, "roundrobin", wire.RawJSON), 0.9, true},
	{service(3, 1, "first", wire.RawJSON), 0.9, true},
	{service(9, 16, "roundrobin", wire.SecureWeb), 0, true},
	{service(63, 1, "roundrobin", wire.SecureWeb), 0, true},
	{saturatedPool(10), 1, true},
	{saturatedPool(500), 1, true},
	{events(256, 1, 1, wire.RawJSON), 0.9, true},
	{events(64, 1, 45, wire.RawJSON), 1, true},
	{chineseEvents, 1.2, true},
	{events(16, 100, 1, wire.RawJSON), 0.5, true},
	{events(16, 2000, 1, wire.RawJSON), 0.5, true},
	{events(16, 100, 1, wire.EventStream), 1.5, true},
	{events(16, 20, 45, wire.EventStream), 1.5, true},
	{events(8, 50, 45, wire.DeflatedWeb), 0.3, true},
	{events(64, 1, 45, wire.Converted), 0, false},
	{events(64, 1, 45, wire.SecureWeb), 0, false},
}

// Entry is a configuration under test: a server, the protocol of its clients, and its number of replicas. With two replicas, callers use
// one and callees the other. With more, both are spread evenly.
type Entry struct {
	Server   string
	Protocol wire.Protocol
	Replicas int
}

func (e Entry) String() string {
	name := e.Server
	if e.Server != NATS && e.Server != Queue && e.Server != Relay {
		name += " " + string(e.Protocol)
	}
	if e.Replicas > 1 {
		name += fmt.Sprintf(", %d replicas", e.Replicas)
	}
	return name
}

// counterpart returns the nats-server configuration to compare with e, and reports whether there is one. A concurrency
// limit needs JetStream, because queue groups have none. Payload conversion has no counterpart.
func (w Work) counterpart(e Entry) (other Entry, exists bool) {
	switch {
	case w.Only.Protocol == wire.Converted:
		return Entry{}, false
	case w.Setting == oneAtATime:
		return Entry{Queue, wire.JetStream, 1}, true
	}
	return comparableEntry(e, NATS), true
}

// entries returns the configurations that run the workload, in the order in which they take turns. nexus has no cluster mode.
func (w Work) entries() []Entry {
	if e := w.Only; e != (Entry{}) {
		entries := []Entry{e, comparableEntry(e, Baseline)}
		if w.Service && !w.secure() && w.Rate == 0 {
			entries = append(entries, comparableEntry(e, Unencrypted))
		}
		if other, exists := w.counterpart(e); exists {
			entries = append(entries, other)
		}
		return entries
	}
	return []Entry{
		raw, comparableEntry(raw, Baseline), plain, web, comparableEntry(web, Baseline), nats, nexus, comparableEntry(web, Nexus),
		raw2, comparableEntry(raw2, Baseline), {NoLoop, wire.Raw, 2}, {Ours, wire.Web, 2}, {Baseline, wire.Web, 2}, comparableEntry(raw2, NATS), bare,
	}
}
