package router

import "github.com/prometheus/client_golang/prometheus"

var (
	descInFlight = describe("calls_in_flight", "Calls of this replica's callers that have no answer yet, by realm.", "realm")
	descQueued   = describe("calls_queued", "Calls of this replica's callers that wait until a callee has room, by realm.", "realm")
	descHeld     = describe("calls_held", "Calls of this replica's callers that wait until there is a callee, by realm.", "realm")
	descCanceled = describe("calls_canceled_total", "Calls that their callers on this replica canceled, by realm.", "realm")
	descTimedOut = describe("calls_timed_out_total", "Calls of this replica's callers that timed out, by realm.", "realm")
	descRerouted = describe("calls_rerouted_total", "Calls that a callee on this replica returned as unavailable, by realm.", "realm")
	descAgain    = describe("calls_sent_again_total", "Times that a call of this replica's callers to an idempotent procedure was sent to another callee because the first was lost, by realm.", "realm")
	descCrowded  = describe("sessions_refused_total", "Sessions refused because their principal had reached limits.sessionsPerPrincipal.")
	descLogins   = describe("authentications_total", "Log-ins by realm, method and result: ok, denied, or failed (the router could not decide, or the client did not finish). Unknown realms and methods count as other.", "realm", "method", "result")
	descGuesses  = describe("authentications_delayed_total", "Wrong log-ins whose answer was delayed after earlier ones with the same name and address.")
	descBeyond   = describe("refused_total", "Requests refused by a limit, by its name in the configuration.", "limit")
	descLimit    = describe("limit", "Limits by their names in the configuration: bytes, seconds or a number; 0 for no limit.", "limit")
)

var descRPC = []*prometheus.Desc{descInFlight, descQueued, descHeld, descCanceled, descTimedOut, descRerouted, descAgain, descCrowded, descLogins, descGuesses, descBeyond, descLimit}

// collectRPC reports the totals of the dealers, and the limits.
func (r *Router) collectRPC(gauge func(*prometheus.Desc, float64, ...string), counter func(*prometheus.Desc, uint64, ...string)) {
	var registrations, calls, bytes, subscriptions, full uint64
	open := map[*realm]int{}
	for _, h := range r.realms.all() {
		calls, _ := h.dealer.OpenCalls()
		open[h.realm] += calls
	}
	for _, found := range r.realms.byName.Range {
		found := found.(*realm)
		c := found.dealer.Counts()
		gauge(descInFlight, float64(open[found]+found.http.Open()), found.name)
		gauge(descQueued, float64(c.Queued), found.name)
		gauge(descHeld, float64(found.handle.HeldCalls()), found.name)
		counter(descCanceled, c.Canceled, found.name)
		counter(descTimedOut, c.TimedOut, found.name)
		counter(descRerouted, c.Rerouted, found.name)
		counter(descAgain, c.Resent, found.name)
		registrations += c.RefusedRegistrations
		calls += c.RefusedCalls
		bytes += c.RefusedMemory
		stats := found.broker.Stats()
		subscriptions += stats.Refused
		full += stats.RefusedFull + c.RefusedURIs
	}
	counter(descBeyond, registrations, "registrations")
	counter(descBeyond, calls, "callsInFlight")
	counter(descBeyond, bytes, "callMemory")
	counter(descBeyond, subscriptions, "subscriptions")
	counter(descBeyond, full+r.clients.Stats.MemoryRefused.Load(), "memory")
	r.logins.each(func(l login, n uint64) { counter(descLogins, n, l.realm, l.method, l.result) })
	counter(descGuesses, r.failedLogins.delayed())
	counter(descCrowded, r.realms.refused())
	for name, value := range r.limitValues() {
		gauge(descLimit, value, name)
	}
}
