// Package calllog keeps the recent failed and slow calls of one router, without their arguments and results.
//
// The caller's router groups calls by their kind: cause, realm, called URI, error URI and role. Each cause has its own
// bounded set of groups. When a set is full, a group is dropped from the declared procedure or realm that has the most
// groups. So a flood of one kind displaces no other kind.
//
// The caller's router does not learn which callee of another router received a call. The callee's router therefore records
// each call that failed or was late as a [Delivery], and readers join the two records by the call's [Ref]. It also
// sends its deliveries to the callers' routers a little later, so that they outlast it.
//
// A stopping router passes its calls to other routers, which list them with their own.
package calllog

import (
	"cmp"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxGroups is the most groups of similar calls that are kept for each Cause.
	maxGroups = 64
	// groupTTL is how long a group of similar failed or slow calls is kept after its last call.
	groupTTL = view.EndedCallsKeptFor
	// MaxText is how many bytes are kept of each string that a client has chosen, such as a URI.
	MaxText = 256
	// logEvery is the shortest time between two log lines about one group of similar calls.
	logEvery = time.Minute
	// logLineInterval is the shortest time between two log lines about calls with the same Cause, after an initial burst of
	// lineBurst lines.
	logLineInterval = 6 * time.Second
	lineBurst       = 10
)

// Pattern is the URI and match policy of the declared procedure that a called URI matches.
type Pattern struct {
	Match wamp.Match
	URI   string
}

// Past answers questions about a router's earlier registrations and permissions. Its methods are called under the locks of
// dealer and cluster, and must not block.
type Past interface {
	// ExpectsCallee reports whether callers can expect a callee for uri, which matches the declared pattern covering. If
	// not, a call of uri is the caller's mistake.
	ExpectsCallee(realm string, covering Pattern, uri string) bool
	// CouldCall reports whether a client with the given role, authenticated authID and attributes was recently allowed to
	// call uri.
	CouldCall(realm, role, authID string, attributes permissions.Attributes, uri string) bool
}

// Call describes a call that has failed or was slow. Log.Add copies the strings that it keeps.
type Call struct {
	Cause                   Cause
	Realm, URI, Error, Role string
	// Declared is the declared procedure or pattern that URI matches, or nil.
	Declared *Pattern
	Detail   string
	Caller   string
	// AuthID is the caller's authenticated authid, if the call was denied.
	AuthID string
	// Attributes holds the caller's attributes if the call was denied. It may be nil.
	Attributes permissions.Attributes
	// Ref identifies the call for a callee of this router, and Number for a callee of another router. Number may be 0.
	Ref    Ref
	Number uint64
	// Took is the time from the CALL to the call's end. Ran is the part of that time spent at a callee, if it is known.
	Took, Ran time.Duration
	TraceID   string
	// EndedWaiting is true if the call timed out or was given up before any callee had seen it.
	EndedWaiting bool
	// Retried is true if the call was refused, and its caller retries such calls.
	Retried bool
	// AddresseeWithdrawn is true if the call was addressed to a specific callee that is drained or has left. That says
	// nothing about the health of the other callees, so the call is listed, but is not reported as a problem.
	AddresseeWithdrawn bool
	// AuthenticatorTimedOut is true for a log-in that its authenticator has not answered in time.
	AuthenticatorTimedOut bool
}

// Log holds the recent failed and slow calls of one router. It is safe for concurrent use.
type Log struct {
	Past   Past
	router string
	logger *slog.Logger

	totals      Counters
	sets        [causes]groupSet
	deliveries  deliveries
	rejections  rejectionTracker
	refusals    refusals
	inheritance inheritance
}

// New returns an empty Log for the router with the given name.
func New(router string, past Past, logger *slog.Logger) *Log {
	return &Log{Past: past, router: router, logger: logger, inheritance: inheritance{began: time.Now()}}
}

// groupSet holds the groups of similar calls for one Cause.
type groupSet struct {
	mu     sync.Mutex
	groups map[view.CallKind]*group
	scopes map[scopeKey]*scope
	// rateLimitTime rate-limits log lines. Each line moves it logLineInterval further into the future, and logging pauses while it is
	// too far ahead; see allowLogLine.
	rateLimitTime time.Time
	// droppedUntil is the time of the latest call in a group that was dropped for lack of room, or zero.
	droppedUntil time.Time
}

// scopeKey identifies a declared procedure, or all undeclared procedures of a realm. Groups of logged calls are counted per
// key, so that a full log can evict from the key with the most groups.
type scopeKey struct {
	realm    string
	declared Pattern
}

type scope struct {
	key scopeKey
	// groupCount is the number of groups of similar calls that belong to this declared procedure or realm. It is never 0.
	groupCount int
}

type group struct {
	kind       view.CallKind
	scope      *scope
	count      uint64
	first      time.Time
	detail     string
	authID     string
	attributes permissions.Attributes
	// authenticatorTimedOut is Call.AuthenticatorTimedOut of the newest call.
	authenticatorTimedOut bool
	// retried is true if Call.Retried was true for any call.
	retried bool
	// latest is a ring buffer. The newest call is at (count-1) modulo its length.
	latest   [view.CallsPerGroup]sample
	loggedAt time.Time
}

type sample struct {
	at        time.Time
	caller    string
	ref       Ref
	number    uint64
	took, ran time.Duration
	traceID   string
	// instance and calleeRouter are empty until Log.NoteCallees has found the call's Delivery.
	instance, calleeRouter string

	endedWaiting bool
}

// newest returns a recent call of the group: the latest if n is 0, the one before it if n is 1, and so on.
func (g *group) newest(n uint64) *sample { return &g.latest[(g.count-1-n)%view.CallsPerGroup] }

// Add records a failed or slow call, and may write a rate-limited log line about it. l may be nil.
func (l *Log) Add(c *Call) {
	if l == nil {
		return
	}
	l.totals[c.Cause].Add(1)
	now := time.Now()
	set := &l.sets[c.Cause]
	set.mu.Lock()
	g := set.groupOf(c, now)
	set.setScope(g, c.Declared)
	g.count++
	g.detail = truncatedCopy(g.detail, c.Detail)
	g.authID = truncatedCopy(g.authID, c.AuthID)
	g.attributes = c.Attributes
	g.authenticatorTimedOut = c.AuthenticatorTimedOut
	g.retried = g.retried || c.Retried
	last := g.newest(0)
	*last = sample{at: now, caller: truncatedCopy(last.caller, c.Caller), ref: c.Ref, number: c.Number, took: c.Took, ran: c.Ran, traceID: c.TraceID}
	last.endedWaiting = c.EndedWaiting
	logged := g.kind.Cause.IsFailedCall() && set.allowLogLine(g, now)
	count := g.count
	set.mu.Unlock()
	if logged {
		l.logger.Info("call failed", "realm", g.kind.Realm, "procedure", cloneAsValidUTF8(g.kind.URI), "cause", string(g.kind.Cause),
			"error", cloneAsValidUTF8(g.kind.Error), "caller", cloneAsValidUTF8(truncate(c.Caller)), "count", count)
	}
}

// LoginFailed records a refused log-in. detail is empty unless the router could not check the credentials, and timedOut is true
// if that was for lack of an answer. l may be nil.
func (l *Log) LoginFailed(realm, method, authID, errorURI, detail string, timedOut bool) {
	l.Add(&Call{Cause: LoginFailed, Realm: realm, Role: method, Caller: authID, Error: errorURI, Detail: detail, AuthenticatorTimedOut: timedOut})
}

// groupOf returns the group of the calls with the same realm, URI, error and role as c. It creates the group if necessary.
func (s *groupSet) groupOf(c *Call, now time.Time) *group {
	kind := view.CallKind{Cause: causeNames[c.Cause], Realm: truncate(c.Realm), URI: truncate(c.URI), Error: truncate(c.Error), Role: truncate(c.Role)}
	known := s.groups[kind]
	switch {
	case known != nil && now.Sub(known.newest(0).at) < groupTTL:
		return known
	case known != nil:
		s.remove(known)
	case s.groups == nil:
		s.groups = map[view.CallKind]*group{}
		s.scopes = map[scopeKey]*scope{}
	case len(s.groups) == maxGroups:
		evicted := s.evictionCandidate(now)
		s.noteDropped(evicted.newest(0).at)
		s.remove(evicted)
	}
	for _, text := range []*string{&kind.Realm, &kind.URI, &kind.Error, &kind.Role} {
		*text = strings.Clone(*text)
	}
	g := &group{kind: kind, first: now}
	s.groups[kind] = g
	return g
}

// setScope counts the call group g under declared, the declared procedure that g's latest call matches. That procedure can
// change when declarations are edited.
func (s *groupSet) setScope(g *group, declared *Pattern) {
	key := scopeKey{realm: g.kind.Realm}
	if declared != nil {
		key.declared = *declared
	}
	if g.scope != nil {
		if g.scope.key == key {
			return
		}
		s.leaveScope(g)
	}
	if s.scopes[key] == nil {
		s.scopes[key] = &scope{key: key}
	}
	g.scope = s.scopes[key]
	g.scope.groupCount++
}

// evictionCandidate returns the call group to drop from a full set: an expired group, or else a group of the declared
// procedure or realm with the most groups. Among these it prefers groups with a single call, and then the least recent.
func (s *groupSet) evictionCandidate(now time.Time) *group {
	var worst *group
	for _, g := range s.groups {
		last := g.newest(0).at
		if now.Sub(last) >= groupTTL {
			return g
		}
		if worst == nil {
			worst = g
			continue
		}
		order := cmp.Or(
			cmp.Compare(g.scope.groupCount, worst.scope.groupCount),
			cmp.Compare(min(worst.count, 2), min(g.count, 2)), // in a flood of random URIs, each group has one call
			worst.newest(0).at.Compare(last),
		)
		if order > 0 {
			worst = g
		}
	}
	return worst
}

func (s *groupSet) noteDropped(last time.Time) {
	if last.After(s.droppedUntil) {
		s.droppedUntil = last
	}
}

func (s *groupSet) remove(g *group) {
	delete(s.groups, g.kind)
	s.leaveScope(g)
}

func (s *groupSet) leaveScope(g *group) {
	g.scope.groupCount--
	if g.scope.groupCount == 0 {
		delete(s.scopes, g.scope.key)
	}
}

// allowLogLine reports whether the rate limits allow a log line about g now. If so, it counts the line.
func (s *groupSet) allowLogLine(g *group, now time.Time) bool {
	if now.Sub(g.loggedAt) < logEvery || s.rateLimitTime.Sub(now) > (lineBurst-1)*logLineInterval {
		return false
	}
	if s.rateLimitTime.Before(now) {
		s.rateLimitTime = now
	}
	s.rateLimitTime = s.rateLimitTime.Add(logLineInterval)
	g.loggedAt = now
	return true
}

// List returns all recent failed and slow calls, in groups of similar calls. view.EndedCalls.Sort defines the order.
func (l *Log) List() *view.EndedCalls {
	out := &view.EndedCalls{Groups: []view.CallGroup{}, Totals: map[view.Cause]uint64{}, Dropped: l.dropped()}
	out.Since, out.Inherited = l.inheritance.list()
	for cause, n := range l.totals.Load() {
		if n > 0 {
			out.Totals[causeNames[cause]] = n
			out.Groups = append(out.Groups, l.Groups(Cause(cause))...)
		}
	}
	out.Sort()
	return out
}

// Groups returns the recent calls that were recorded for cause, in groups of similar calls and in no order.
func (l *Log) Groups(cause Cause) []view.CallGroup {
	set := &l.sets[cause]
	set.mu.Lock()
	defer set.mu.Unlock()
	var out []view.CallGroup
	for _, g := range set.groups {
		last := g.newest(0).at
		if time.Since(last) >= groupTTL {
			continue
		}
		listed := view.CallGroup{CallKind: g.kind, Count: g.count, First: g.first, Last: last, Detail: g.detail, AuthID: g.authID, Attributes: g.attributes}
		listed.AuthenticatorTimedOut = g.authenticatorTimedOut
		listed.Retried = g.retried
		if declared := g.scope.key.declared; declared != (Pattern{}) {
			listed.Declaration = &view.Subject{Realm: g.kind.Realm, URI: declared.URI, Match: v1alpha1.MatchPolicy(declared.Match.String())}
		}
		for n := range min(g.count, view.CallsPerGroup) {
			listed.Latest = append(listed.Latest, l.describe(g.newest(n)))
		}
		out = append(out, listed)
	}
	return out
}

func (l *Log) describe(s *sample) view.EndedCall {
	return view.EndedCall{
		At: s.at, Caller: s.caller, Session: s.ref.Session, Router: l.router,
		WaitedSeconds: max(0, s.took-s.ran).Seconds(), RanSeconds: s.ran.Seconds(), TraceID: s.traceID,
		EndedWaiting: s.endedWaiting, Instance: s.instance, CalleeRouter: s.calleeRouter, LookupIDs: l.lookupIDs(s),
	}
}

// lookupIDs returns the identifiers under which a callee's router may have recorded the call.
func (l *Log) lookupIDs(s *sample) (ids []string) {
	if s.ref.Number != 0 {
		ids = append(ids, s.ref.String())
	}
	if s.number != 0 {
		ids = append(ids, Ref{Router: l.router, Number: s.number}.String())
	}
	return ids
}

func truncate(text string) string { return text[:min(len(text), MaxText)] }

func cloneAsValidUTF8(text string) string { return strings.Clone(strings.ToValidUTF8(text, "?")) }

// truncatedCopy returns a copy of text, truncated to MaxText bytes. If that equals previous, it returns previous without allocating.
func truncatedCopy(previous, text string) string {
	if previous == truncate(text) {
		return previous
	}
	return strings.Clone(truncate(text))
}
