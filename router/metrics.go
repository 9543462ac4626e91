package router

import (
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// counts are the totals of what sessions count. Calls only update the counters of their session;
// the totals are computed when metrics are read.
type counts struct{ results, failures uint64 }

func (c *counts) add(h *handler) {
	results, failures := h.dealer.Answered()
	c.results += results
	c.failures += failures
}

// totals returns the totals of all sessions, including those that have ended.
func (r *realms) totals() counts {
	r.mu.Lock()
	defer r.mu.Unlock()
	sum := r.past
	for _, h := range r.handlers {
		sum.add(h)
	}
	return sum
}

const namespace = "wamp_router"

func (r *Router) registerMetrics() {
	r.registry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		&collector{router: r},
	)
}

// collector computes the router's metrics when they are read.
type collector struct{ router *Router }

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(namespace+"_"+name, help, labels, nil)
}

var (
	descReady         = describe("ready", "1 when the replica is ready for clients.")
	descSessions      = describe("sessions", "Sessions that joined a realm.", "realm")
	descConnections   = describe("connections", "Connections of clients, those without a session included.")
	descCalls         = describe("calls_total", "Calls of this replica's callers that ended, by result: ok for RESULT, error for ERROR.", "result")
	descMessages      = describe("messages_total", "WAMP messages from (in) and to (out) clients.", "direction")
	descBytes         = describe("bytes_total", "Bytes from (in) and to (out) clients, frame headers included.", "direction")
	descDropped       = describe("connections_dropped_total", "Connections closed by the router: overflow (limits.outboundHard), stall (the client read nothing), silence (no answer to pings, or no poll), oversize (a message above the limit), memory (a large message that stopped arriving while limits.memory was used up).", "reason")
	descRefused       = describe("connections_refused_total", "Connections refused before a session, by reason: full, address (too many from one address), origin, timeout (handshake too slow), other (no valid handshake).", "reason")
	descPauses        = describe("message_rate_pauses_total", "Times that reading from a client was paused because it sent more than limits.messagesPerSecond.")
	descLoopStalls    = describe("event_loop_stalls_total", "Times that the event loop made no progress for 10 ms while it had work, usually for lack of CPU.")
	descRegistrations = describe("procedures", "Procedures that have a callee anywhere in the cluster, by realm.", "realm")
	descCallees       = describe("callees", "Registrations anywhere in the cluster, by realm.", "realm")
	descUnreachable   = describe("callees_unreachable_total", "Times that a callee on this replica went silent: its host did not acknowledge TCP, or it exceeded failover.unresponsiveAfter.")
	descTopics        = describe("topics", "Topics with a subscriber on this replica, by realm.", "realm")
	descMembers       = describe("cluster_members", "Replicas that this one sees, including itself.")
	descDocuments     = describe("documents_info", "Hash of the documents that are served; always 1.", "hash")
	descBuild         = describe("build_info", "Version of the router and of Go; always 1.", "version", "goversion")
	descCertEnds      = describe("certificate_expiration_timestamp_seconds", "Expiry of the certificate of the client port, in seconds since 1970; absent without TLS.")
	descCertOK        = describe("certificate_last_reload_ok", "0 when the newest certificate of the client port is invalid and the previous one is in use.")
	descReloadOK      = describe("documents_last_reload_ok", "0 when the newest documents were rejected and older ones are served.")
)

// Describe implements prometheus.Collector.
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range append([]*prometheus.Desc{
		descReady, descSessions, descConnections, descCalls, descMessages, descBytes, descDropped, descRefused, descPauses,
		descRegistrations, descCallees, descUnreachable, descTopics, descMembers, descDocuments, descReloadOK,
		descBuild, descCertEnds, descCertOK, descLoopStalls,
	}, slices.Concat(descMemory, descRPC, descPubSub, descProcedures, descOutgoing)...) {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	r := c.router
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	counter := func(d *prometheus.Desc, v uint64, labels ...string) {
		out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
	}
	sum, stats, documents := r.realms.totals(), &r.clients.Stats, r.served.Load()
	gauge(descReady, flag(len(r.Missing()) == 0))
	gauge(descMembers, float64(len(r.node.Members())))
	gauge(descDocuments, 1, documents.Hash)
	gauge(descReloadOK, flag(documents.Error == ""))
	gauge(descBuild, 1, r.cfg.Version, runtime.Version())
	if r.certificate != nil {
		ends, ok := r.certificate.report()
		gauge(descCertEnds, float64(ends.Unix()))
		gauge(descCertOK, flag(ok))
	}
	gauge(descConnections, float64(stats.Open.Load()))
	results, failures := r.http.Answered()
	counter(descCalls, sum.results+results, "ok")
	counter(descCalls, sum.failures+failures, "error")
	each := func(d *prometheus.Desc, values map[string]*atomic.Uint64) {
		for label, v := range values {
			counter(d, v.Load(), label)
		}
	}
	each(descMessages, map[string]*atomic.Uint64{"in": &stats.MessagesIn, "out": &stats.MessagesOut})
	each(descBytes, map[string]*atomic.Uint64{"in": &stats.BytesIn, "out": &stats.BytesOut})
	each(descDropped, map[string]*atomic.Uint64{"overflow": &stats.Overflows, "stall": &stats.Stalls, "silence": &stats.Silences, "oversize": &stats.Oversizes, "memory": &stats.Starved})
	each(descRefused, map[string]*atomic.Uint64{"full": &stats.RefusedFull, "address": &stats.RefusedAddress, "origin": &stats.RefusedOrigin, "timeout": &stats.RefusedSlow})
	named := stats.RefusedFull.Load() + stats.RefusedAddress.Load() + stats.RefusedOrigin.Load() + stats.RefusedSlow.Load()
	counter(descRefused, max(stats.Refused.Load(), named)-named, "other")
	counter(descUnreachable, r.silent.unreachable.Load())
	counter(descPauses, stats.Pauses.Load())
	counter(descLoopStalls, stats.LoopStalls.Load())
	r.collectMemory(gauge, counter)
	r.collectRPC(gauge, counter)
	r.collectPubSub(gauge, counter)
	r.collectOutgoing(gauge, counter)
	r.collectProcedures(out)
	for name, n := range r.perRealm() {
		gauge(descSessions, float64(n.sessions), name)
		gauge(descRegistrations, float64(n.procedures), name)
		gauge(descCallees, float64(n.callees), name)
		gauge(descTopics, float64(n.topics), name)
	}
}

type realmCounts struct{ sessions, procedures, callees, topics int }

// perRealm returns the counts by realm. Realms that were never served on this replica are left out.
func (r *Router) perRealm() map[string]*realmCounts {
	counts := map[string]*realmCounts{}
	for _, found := range r.realms.byName.Range {
		found := found.(*realm)
		counts[found.name] = &realmCounts{topics: found.broker.Topics()}
	}
	for _, h := range r.realms.all() {
		if n := counts[h.realm.name]; n != nil {
			n.sessions++
		}
	}
	for procedure := range r.node.Procedures {
		if n := counts[procedure.Realm]; n != nil {
			n.procedures++
			n.callees += len(procedure.Callees)
		}
	}
	return counts
}

func flag(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// DescribeMetrics sends the descriptions of all metrics of a router, including those without a
// value. Alerts and dashboards are checked against them.
func DescribeMetrics(out chan<- *prometheus.Desc) { (&collector{}).Describe(out) }
