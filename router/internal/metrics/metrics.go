// Package metrics computes the metrics of a router when Prometheus scrapes them.
package metrics

import (
	"cmp"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/admin"
	"github.com/wamp-operator/wamp-operator/router/internal/httpapi"
	"github.com/wamp-operator/wamp-operator/router/internal/login"
	"github.com/wamp-operator/wamp-operator/router/internal/outgoing"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

const namespace = "wamp_router"

// Collector is the Prometheus collector of a router. Its fields are the components that it reads. Describe also works on the
// zero value.
type Collector struct {
	Version   string
	State     admin.Source
	Documents func() *v1alpha1.RouterDocumentsState
	// Certificate returns the expiry of the TLS certificate in use, and whether the newest certificate files are valid. It
	// is nil without TLS.
	Certificate    func() (time.Time, bool)
	Clients        *transport.Server
	HTTP           *httpapi.Server
	Logins         *login.Gate
	Realms         *realms.Set
	Webhooks       *outgoing.Webhooks
	Memory         *budget.Budget
	Problems       func() []view.Problem
	Overloads      func() []view.Overload
	JobProgress    func() []view.JobProgress
	MissingCallees func() []view.MissingCallee

	// hasOwnTrafficSeries records, for the procedures of services with many procedures, whether the last scrape reported
	// each one's spec.traffic metrics separately, and not in the service's sum.
	hasOwnTrafficSeries atomic.Pointer[map[registry.ProcedureKey]bool]
}

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(namespace+"_"+name, help, labels, nil)
}

var (
	descReady       = describe("ready", "1 when the router is ready for clients.")
	descSessions    = describe("sessions", "Number of open sessions at this router.", "realm")
	descConnections = describe("connections", "Number of client connections, including clients that have not logged in yet.")
	descCalls       = describe("calls_total", "Finished calls. The label result is ok or error. Counted at the caller's router.", "result")
	descMessages    = describe("messages_total", "WAMP messages from (in) and to (out) clients.", "direction")
	descBytes       = describe("bytes_total", "Bytes from (in) and to (out) clients, frame headers included.", "direction")
	descDropped     = describe("connections_dropped_total", "Connections that the router closed. The reason overflow means that limits.outboundHard was exceeded. stall "+
		"means that the client stopped reading. silence means that the client answered no ping. oversize means that a "+
		"message was too large. memory means that the client stalled while sending a large message, and the router "+
		"needed the memory.", "reason")
	descRefused = describe("connections_refused_total", "Connections that the router refused. The reasons are full (limits.connections or lack of memory), "+
		"address (limits.connectionsPerAddress), origin (a web page that is not allowed), timeout (a slow handshake) and other "+
		"(an invalid handshake).", "reason")
	descRateLimitPauses = describe("message_rate_pauses_total", "Times that reading from a client was paused because it sent more than limits.messagesPerSecond.")
	descLoopStalls      = describe("event_loop_stalls_total", "Times that the event loop made no progress for 10 ms while it had work, usually for lack of CPU.")
	descRegistrations   = describe("procedures", "Number of procedures that have a callee at any router.", "realm")
	descCallees         = describe("callees", "Number of registrations at all routers together.", "realm")
	descUnreachable     = describe("callees_unreachable_total", "Times that a callee connected to this router became unreachable, or exceeded failover.unresponsiveAfter.")
	descTopics          = describe("topics", "Number of topics that have a subscriber at this router.", "realm")
	descMembers         = describe("cluster_members", "Number of routers that this router sees, including itself.")
	descDocuments       = describe("documents_info", "Always 1. The label hash identifies the version of the realms and procedures that the router has loaded.", "hash")
	descBuild           = describe("build_info", "Always 1. The labels are the versions of the router and of Go.", "version", "goversion")
	descCertExpiry      = describe("certificate_expiration_timestamp_seconds", "Expiry of the certificate of the client port, in seconds since 1970; absent without TLS.")
	descCertOK          = describe("certificate_last_reload_ok", "0 when the newest certificate of the client port is invalid and the previous one is in use.")
	descReloadOK        = describe("documents_last_reload_ok", "0 if the router has rejected the newest realms and procedures, and still uses the previous ones. Otherwise 1.")
)

// Describe implements prometheus.Collector.
func (col *Collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range append([]*prometheus.Desc{
		descReady, descSessions, descConnections, descCalls, descMessages, descBytes, descDropped, descRefused, descRateLimitPauses,
		descRegistrations, descCallees, descUnreachable, descTopics, descMembers, descDocuments, descReloadOK,
		descBuild, descCertExpiry, descCertOK, descLoopStalls, descOmitted,
	}, slices.Concat(descLinks, descMemory, descRPC, descPubSub, descProcedures, descProblems, descJobs, descTraffic, descOutgoing)...) {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (col *Collector) Collect(metrics chan<- prometheus.Metric) {
	out := col.newSink(metrics)
	stats, documents := &col.Clients.Stats, col.Documents()
	out.gauge(descReady, boolToFloat(len(col.State.Missing()) == 0))
	out.gauge(descMembers, float64(len(col.Realms.Node.Members())))
	out.gauge(descDocuments, 1, documents.Hash)
	out.gauge(descReloadOK, boolToFloat(documents.Error == ""))
	out.gauge(descBuild, 1, col.Version, runtime.Version())
	if col.Certificate != nil {
		ends, ok := col.Certificate()
		out.gauge(descCertExpiry, float64(ends.Unix()))
		out.gauge(descCertOK, boolToFloat(ok))
	}
	out.gauge(descConnections, float64(stats.Open.Load()))
	results, failures := col.Realms.AnsweredCalls()
	httpResults, httpFailures := col.HTTP.Answered()
	out.counter(descCalls, results+httpResults, "ok")
	out.counter(descCalls, failures+httpFailures, "error")
	each := func(d *prometheus.Desc, values map[string]*atomic.Uint64) {
		for label, v := range values {
			out.counter(d, v.Load(), label)
		}
	}
	each(descMessages, map[string]*atomic.Uint64{"in": &stats.MessagesIn, "out": &stats.MessagesOut})
	each(descBytes, map[string]*atomic.Uint64{"in": &stats.BytesIn, "out": &stats.BytesOut})
	each(descDropped, map[string]*atomic.Uint64{"overflow": &stats.Overflows, "stall": &stats.Stalls, "silence": &stats.Silences, "oversize": &stats.Oversizes, "memory": &stats.Starved})
	each(descRefused, map[string]*atomic.Uint64{"full": &stats.RefusedFull, "address": &stats.RefusedAddress, "origin": &stats.RefusedOrigin, "timeout": &stats.RefusedSlow})
	out.counter(descRefused, stats.RefusedOther.Load(), "other")
	out.counter(descUnreachable, col.Realms.UnreachableCount())
	out.counter(descRateLimitPauses, stats.Pauses.Load())
	out.counter(descLoopStalls, stats.LoopStalls.Load())
	col.collectLinks(out)
	col.collectMemory(out)
	// The order matters from here on: if a scrape has too many series, those collected last are omitted.
	counts := col.perRealm()
	for _, found := range out.realms {
		n := cmp.Or(counts[found.Name], &realmCounts{})
		of := out.forRealm(found.Name)
		of.gauge(descSessions, float64(n.sessions))
		of.gauge(descRegistrations, float64(n.procedures))
		of.gauge(descCallees, float64(n.callees))
		of.gauge(descTopics, float64(n.topics))
	}
	col.collectRPC(out)
	col.collectPubSub(out)
	col.collectOutgoing(out)
	col.collectProblems(out)
	col.collectJobs(out)
	unseen := col.collectProcedures(out)
	col.collectMissingCallees(out)
	collectZeroCounters(unseen)
	out.gauge(descOmitted, float64(out.omitted))
}

type realmCounts struct{ sessions, procedures, callees, topics int }

// perRealm maps each realm's name to its numbers of sessions, procedures, callees and topics. Realms that this router has
// never served are left out.
func (col *Collector) perRealm() map[string]*realmCounts {
	sessions, _ := col.Realms.OpenSessionsAndCalls()
	counts := map[string]*realmCounts{}
	for found := range col.Realms.All {
		counts[found.Name] = &realmCounts{sessions: sessions[found.Name], topics: found.Broker.Topics()}
	}
	for realm, callees := range col.Realms.Node.CalleeCounts {
		if n := counts[realm]; n != nil {
			n.procedures++
			n.callees += callees
		}
	}
	return counts
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
