package metrics

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	descInFlight        = describe("calls_in_flight", "Calls that have no answer yet. Counted at the caller's router.", "realm")
	descQueued          = describe("calls_queued", "Calls that are waiting because the callees are busy. Counted at the caller's router.", "realm")
	descHeld            = describe("calls_held", "Calls that are waiting for a callee to register. Counted at the caller's router.", "realm")
	descCanceled        = describe("calls_canceled_total", "Calls canceled by the caller. Counted at the caller's router.", "realm")
	descTimedOut        = describe("calls_timed_out_total", "Calls that timed out. Counted at the caller's router.", "realm")
	descRerouted        = describe("calls_rerouted_total", "Calls that a callee declined with wamp.error.unavailable. Counted at the callee's router.", "realm")
	descResent          = describe("calls_sent_again_total", "Times that an idempotent call was sent again because its callee was lost. Counted at the caller's router.", "realm")
	descSessionsRefused = describe("sessions_refused_total", "Sessions refused because their principal had reached limits.sessionsPerPrincipal, or their realm its limit in realmLimits.")
	descLogins          = describe("authentications_total", "Log-in attempts. The result is ok, denied or failed. failed means that the router could not check the "+
		"credentials, or that the client did not finish logging in. Unknown realms and methods get the label value "+
		"other.", "realm", "method", "result")
	descLoginsDelayed = describe("authentications_delayed_total", "Failed log-ins whose answer was delayed because of earlier failures with the same name and address.")
	descLimitRefusals = describe("refused_total", "Requests that were refused because of a limit. The label names the field of spec.limits.", "limit")
	descLimit         = describe("limit", "The configured value of each field of spec.limits, in bytes, in seconds or as a count. 0 means that there is no limit.", "limit")
)

var descRPC = []*prometheus.Desc{descInFlight, descQueued, descHeld, descCanceled, descTimedOut, descRerouted, descResent, descSessionsRefused, descLogins, descLoginsDelayed, descLimitRefusals, descLimit}

// collectRPC emits each realm's call and log-in metrics, the configured limits, and the refusals that those limits have
// caused.
func (col *Collector) collectRPC(out *sink) {
	_, open := col.Realms.OpenSessionsAndCalls()
	for _, found := range out.realms {
		of := out.forRealm(found.Name)
		c := found.Dealer.Counts()
		of.gauge(descInFlight, float64(open[found.Name]+found.HTTP.Open()))
		of.gauge(descQueued, float64(c.Queued))
		of.gauge(descHeld, float64(found.Cluster.HeldCalls()))
		of.counter(descCanceled, c.Canceled)
		of.counter(descTimedOut, c.TimedOut)
		of.counter(descRerouted, c.Rerouted)
		of.counter(descResent, c.Resent)
	}
	refused := col.Realms.LimitRefusals()
	out.counter(descLimitRefusals, refused.Registrations, "registrations")
	out.counter(descLimitRefusals, refused.CallsInFlight, "callsInFlight")
	out.counter(descLimitRefusals, refused.CallMemory, "callMemory")
	out.counter(descLimitRefusals, refused.Subscriptions, "subscriptions")
	out.counter(descLimitRefusals, refused.Memory+col.Clients.Stats.MemoryRefused.Load(), "memory")
	col.Logins.Counts(func(realm, method, result string, n uint64) {
		out.forRealm(realm).counter(descLogins, n, method, result)
	})
	out.counter(descLoginsDelayed, col.Logins.DelayedRefusals())
	out.counter(descSessionsRefused, col.Realms.RefusedSessions())
	for name, value := range col.limitValues() {
		out.gauge(descLimit, value, name)
	}
}

// limitValues maps the name of each field of spec.limits to its effective value.
func (col *Collector) limitValues() map[string]float64 {
	t, s := &col.Clients.Config, &col.Realms.Limits
	subscriptions := s.Broker.Subscriptions
	if subscriptions == math.MaxInt {
		subscriptions = 0
	}
	return map[string]float64{
		"messageSize":           float64(t.MaxMessage),
		"handshakeSize":         float64(t.HandshakeSize),
		"connections":           float64(t.MaxConnections),
		"connectionsPerAddress": float64(t.MaxPerAddress),
		"handshakeTimeout":      t.HandshakeTimeout.Seconds(),
		"outboundSoft":          float64(t.SoftLimit),
		"outboundHard":          float64(t.HardLimit),
		"writeTimeout":          t.WriteTimeout.Seconds(),
		"keepAlive":             max(0, t.KeepAlive.Seconds()),
		"messagesPerSecond":     float64(t.MessageRate),
		"messageBurst":          float64(t.MessageBurst),
		"callsInFlight":         float64(s.Dealer.CallsInFlight),
		"registrations":         float64(s.Dealer.Registrations),
		"subscriptions":         float64(subscriptions),
		"sessionsPerPrincipal":  float64(s.SessionsPerPrincipal),
		"uriLength":             float64(s.URIs.Length),
		"uriComponents":         float64(s.URIs.Components),
		"callMemory":            float64(s.Dealer.CallMemory),
		"memory":                float64(col.Memory.Limit()),
	}
}
