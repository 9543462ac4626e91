package realms

// callCounts sums the results and errors of the calls of several sessions. A call updates only the counters of its session; the
// sums are computed when metrics are read.
type callCounts struct{ results, failures uint64 }

func (c *callCounts) add(h *handler) {
	results, failures := h.dealer.Answered()
	c.results += results
	c.failures += failures
}

// AnsweredCalls returns how many calls have ended with a result and with an error, including the calls of closed sessions.
func (st *Set) AnsweredCalls() (results, failures uint64) {
	st.mu.Lock()
	defer st.mu.Unlock()
	sum := st.closedSessionCalls
	for _, h := range st.handlers {
		sum.add(h)
	}
	return sum.results, sum.failures
}

// RefusedSessions returns how many sessions were refused because their principal or their realm had reached its limit of sessions.
func (st *Set) RefusedSessions() uint64 {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.refusedSessions
}

// LimitRefusals are the numbers of requests that were refused, by the limit that refused them.
type LimitRefusals struct{ Registrations, CallsInFlight, CallMemory, Subscriptions, Memory uint64 }

func (l *LimitRefusals) add(realm *Realm) {
	calls := realm.Dealer.Counts()
	events := realm.Broker.Stats()
	l.Registrations += calls.RefusedRegistrations
	l.CallsInFlight += calls.RefusedCalls
	l.CallMemory += calls.RefusedMemory
	l.Subscriptions += events.Refused
	l.Memory += events.RefusedFull + calls.RefusedURIs
}

// LimitRefusals returns how many requests each limit has refused in all realms, including deleted realms.
func (st *Set) LimitRefusals() LimitRefusals {
	st.forgetMu.Lock()
	defer st.forgetMu.Unlock()
	sum := st.removedRealmRefusals
	for realm := range st.All {
		sum.add(realm)
	}
	return sum
}

// Count returns the number of WAMP sessions at this router.
func (st *Set) Count() int {
	st.mu.Lock()
	defer st.mu.Unlock()
	return len(st.handlers)
}

// OpenSessionsAndCalls returns the number of sessions and of their open calls, by realm.
func (st *Set) OpenSessionsAndCalls() (sessions, calls map[string]int) {
	sessions, calls = map[string]int{}, map[string]int{}
	for _, h := range st.all() {
		sessions[h.realm.Name]++
		calls[h.realm.Name] += h.OpenCalls()
	}
	return sessions, calls
}

// UnknownTokenKeys maps each token issuer to the last time at which a client presented a token signed with a key that the
// router lacks.
func (st *Set) UnknownTokenKeys() (last map[string]int64) {
	for found := range st.All {
		rules := found.Access.Load()
		if rules == nil {
			continue
		}
		for issuer, at := range rules.UnknownTokenKeys {
			if last == nil {
				last = map[string]int64{}
			}
			last[issuer] = max(last[issuer], at)
		}
	}
	return last
}
