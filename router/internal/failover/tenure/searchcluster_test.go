package tenure

import (
	"fmt"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A testCluster holds several ledgers, and replaces package control. Each link keeps its order, but links are independent and a packet may
// take any time. Each side of a broken link notices the break at an arbitrary time, and drops the peer's records VoteTTL later. A slow
// router keeps its links, but their confirmations are late. A link in an outage carries nothing, and resumes afterwards unless a side
// has given it up. The judge sees only the answers that callees get, not the state of the ledger.

// electionScope is an election with a scope. procedures has a bit for each procedure in the scope, so the judge needs no index.
type electionScope struct {
	election   Key
	scope      cbor.ByteString
	procedures int
}

var electionScopes = []electionScope{
	{procedureA, "", 1}, {serviceOne, scopeA, 1}, {serviceOne, scopePrefix, 3}, {serviceTwo, scopePrefix, 3},
	{serviceOne, scopeB, 2}, {serviceTwo, scopeB, 2},
}

func (g electionScope) overlaps(other electionScope) bool {
	return g.election == other.election || g.procedures&other.procedures != 0
}

type testCluster struct {
	table *registry.Table
	now   time.Time
	// nodes holds the routers by index. removed holds the routers that a scale-down has removed.
	nodes, removed []*node
	candidates     []*candidate
	// jobs holds the leases that callees believe they have, including callees whose session has ended.
	jobs []job
	// fences has the largest term in which each procedure has been served.
	fences [2]uint64
	// crashedAt is the time of the last crash, or zero.
	crashedAt time.Time
	// leases counts the leases that were granted to callees.
	leases int
	// resumed counts the holders that got calls again after a suspension.
	resumed int
	failure string
	// trace is nil unless a transcript is being written.
	trace *[]string
}

// node is a router with the state that it has built up since its last start.
type node struct {
	*router
	index, run int
	// behind is how far the router's clock lags behind the true time.
	behind time.Duration
	// slow is true if the router is short of CPU. impatient is true if it ends a suspended term at once, which must be safe too.
	slow, impatient bool
	// wait is how long the router keeps a link that carries no packets.
	wait  time.Duration
	links []link
	// foreign has the records of other routers.
	foreign []listed
}

// link is one side of a link.
type link struct {
	peer *registry.Member
	// intact is true if packets get through. queue holds the packets on their way to the peer.
	intact bool
	queue  []any
	synced bool
	// outageSince is zero unless the link is intact and carries nothing at present.
	outageSince time.Time
}

type listed struct {
	election Key
	record   Record
	// dropAt is zero while the link to the record's router is up.
	dropAt time.Time
}

// wholeList is the packet that replaces all records of its sender.
type wholeList []listed

// candidate is a session in an election.
type candidate struct {
	node *node
	id   CandidateID
	electionScope
	phase registry.Phase
	term  uint64
	// won is true if CountVotes has returned Won since the last claim.
	won bool
	// suspendedIn is the term in which the candidate was last suspended. It is reset when the candidate gets calls again.
	suspendedIn uint64
	// servedIn is the last term in which the candidate got calls. replacedIn is the last such term after which another session got
	// calls.
	servedIn, replacedIn uint64
	// renewal is the lease renewal that the callee waits for, and askedAt is when the callee requested it.
	renewal Renewal
	askedAt time.Time
}

type job struct {
	id CandidateID
	electionScope
	until time.Time
}

// newTestCluster returns routers that have been linked for a while. With skewed, the clock of router 1 is an hour behind.
func newTestCluster(table *registry.Table, routers int, skewed bool) *testCluster {
	table.Quorum.Store(int64(routers))
	w := &testCluster{table: table, now: epoch}
	for i := range routers {
		w.nodes = append(w.nodes, &node{index: i})
	}
	if skewed {
		w.nodes[1].behind = time.Hour
	}
	for _, n := range w.nodes {
		w.start(n)
	}
	for _, a := range w.nodes {
		for _, b := range w.nodes[:a.index] {
			w.connect(a, b)
			w.deliver(a, b)
			w.deliver(b, a)
		}
	}
	w.advanceTime(VoteTTL)
	return w
}

func (w *testCluster) addTraceLine(format string, args ...any) {
	if w.trace != nil {
		*w.trace = append(*w.trace, fmt.Sprintf("%v: ", w.now.Sub(epoch))+fmt.Sprintf(format, args...))
	}
}

func (w *testCluster) fail(format string, args ...any) {
	if w.failure == "" {
		w.failure = fmt.Sprintf(format, args...)
		w.addTraceLine("VIOLATION: %s", w.failure)
	}
}

func (w *testCluster) start(n *node) {
	n.run++
	n.router = startRouter(w.table, newMember(n.index, n.run), w.now.Add(-n.behind))
	n.links = make([]link, len(w.nodes))
	n.foreign = nil
}

// addCandidate adds a candidate at the router n. Candidates with the same number at one router share a session.
func (w *testCluster) addCandidate(n *node, number int, g electionScope) *candidate {
	session := wamp.ID(1000*(n.index+1) + 10*n.run + number)
	c := &candidate{node: n, id: CandidateID{g.election, session}, electionScope: g}
	w.candidates = append(w.candidates, c)
	return c
}

// restart ends a run of a router without notice, and begins the next. Its callees come back with new sessions.
func (w *testCluster) restart(n *node) {
	w.addTraceLine("r%d restarts", n.index)
	w.crashedAt = w.now
	for _, other := range w.nodes {
		w.cut(n, other)
	}
	w.start(n)
	for _, c := range w.candidates {
		if c.node == n {
			*c = candidate{node: n, id: CandidateID{c.election, c.id.Session + 10}, electionScope: c.electionScope}
		}
	}
}

// cut breaks a link, and neither side notices.
func (w *testCluster) cut(a, b *node) {
	if a.links[b.index].intact {
		w.addTraceLine("the link between r%d and r%d breaks", a.index, b.index)
	}
	for _, l := range []*link{&a.links[b.index], &b.links[a.index]} {
		l.intact = false
		l.queue = nil
		l.outageSince = time.Time{}
	}
}

// toggleOutage begins or ends an outage of a link.
func (w *testCluster) toggleOutage(a, b *node) {
	var since time.Time
	if l := a.links[b.index]; l.intact && l.outageSince.IsZero() {
		since = w.now
	}
	w.addTraceLine("the link between r%d and r%d is in an outage: %t", a.index, b.index, !since.IsZero())
	a.links[b.index].outageSince = since
	b.links[a.index].outageSince = since
}

// noticeBrokenLink lets a router see that its link to another one is broken.
func (w *testCluster) noticeBrokenLink(n, other *node) {
	l := &n.links[other.index]
	if l.intact || l.peer == nil || !l.peer.Up.Load() {
		return
	}
	w.addTraceLine("r%d notices that r%d is out of reach", n.index, other.index)
	linkDown(l.peer)
	l.synced = false
	n.hasAllLists = false
	for i := range n.foreign {
		if n.foreign[i].record.Member == l.peer && n.foreign[i].dropAt.IsZero() {
			n.foreign[i].dropAt = w.now.Add(VoteTTL)
		}
	}
}

func (w *testCluster) connect(a, b *node) {
	if a == b || a.links[b.index].intact {
		return
	}
	w.noticeBrokenLink(a, b)
	w.noticeBrokenLink(b, a)
	w.addTraceLine("r%d and r%d link", a.index, b.index)
	w.sendInitialSync(a, b)
	w.sendInitialSync(b, a)
}

func (w *testCluster) sendInitialSync(n, other *node) {
	l := &n.links[other.index]
	if l.peer == nil || l.peer.ID != other.self.ID {
		n.peers = without(n.peers, l.peer)
		l.peer = newMember(other.index, other.run)
		n.peers = append(n.peers, l.peer)
	}
	linkUp(l.peer, n.now)
	l.intact = true
	for i := range n.foreign {
		if n.foreign[i].record.Member == l.peer {
			n.foreign[i].dropAt = time.Time{}
		}
	}
	if n.EndedTerm() != 0 {
		l.queue = append(l.queue, &Vote{Ended: n.EndedTerm()})
	}
	for _, update := range n.Leases() {
		l.queue = append(l.queue, update)
	}
	var list wholeList
	for _, c := range w.candidates {
		if c.node == n {
			list = append(list, c.listed())
		}
	}
	l.queue = append(l.queue, list)
}

func (c *candidate) listed() listed {
	return listed{election: c.election, record: recordOf(c.id, c.node.self, c.phase, c.term, c.scope)}
}

// deliver lets the oldest packet on a link arrive, and reports whether there was one.
func (w *testCluster) deliver(from, to *node) bool {
	l := &from.links[to.index]
	if len(l.queue) == 0 || !l.outageSince.IsZero() {
		return false
	}
	packet := l.queue[0]
	l.queue = l.queue[1:]
	if w.trace != nil {
		w.addTraceLine("  r%d gets from r%d: %s", to.index, from.index, describe(packet))
	}
	peer := to.links[from.index].peer
	switch p := packet.(type) {
	case listed:
		to.apply(peer, p)
	case wholeList:
		for _, each := range p {
			to.apply(peer, each)
		}
		to.markSynced(from)
	case *VoteRequest:
		to.OnVoteRequest(peer, p)
	case *Vote:
		to.OnVote(peer, p)
	case *LeaseUpdate:
		to.OnLeaseUpdate(peer, p)
	case *LeaseAck:
		to.OnLeaseAck(peer, p)
	}
	to.flush()
	return true
}

func describe(packet any) string {
	switch p := packet.(type) {
	case listed:
		return fmt.Sprintf("session %d is in phase %d of %s, term %d", p.record.Session, p.record.Phase, p.election.URI, p.record.Term)
	case wholeList:
		return "its list"
	}
	return fmt.Sprintf("%T%+v", packet, packet)
}

func (n *node) markSynced(from *node) {
	n.links[from.index].synced = true
	synced := 0
	for _, l := range n.links {
		if l.synced {
			synced++
		}
	}
	n.hasAllLists = synced == len(n.links)-1
	n.NoteRegistrationsReceived()
}

func (n *node) apply(from *registry.Member, next listed) {
	next.record.Member = from
	n.foreign = slices.DeleteFunc(n.foreign, func(old listed) bool {
		return old.election == next.election && old.record.Session == next.record.Session
	})
	n.foreign = append(n.foreign, next)
	n.Observe(next.election, next.record)
}

// flush puts the messages of a ledger on its links.
func (n *node) flush() {
	for _, e := range n.sent {
		for i := range n.links {
			if l := &n.links[i]; l.intact && l.peer == e.to {
				l.queue = append(l.queue, e.message)
			}
		}
	}
	n.sent = n.sent[:0]
}

// advanceTime advances the clock. Heartbeats are confirmed on intact links, however many packets are queued. If either router is slow,
// the confirmed heartbeats are too old to keep a vote valid.
func (w *testCluster) advanceTime(d time.Duration) {
	w.now = w.now.Add(d)
	for _, n := range w.nodes {
		n.SetTime(w.now.Add(-n.behind))
		for i, l := range n.links {
			if !l.intact {
				continue
			}
			sent := n.now
			if n.slow || w.nodes[i].slow {
				sent = sent.Add(-2 * voteValidAfterHeartbeat)
			}
			if !l.outageSince.IsZero() && w.now.Sub(l.outageSince) > n.wait {
				w.cut(n, w.nodes[i])
				w.noticeBrokenLink(n, w.nodes[i])
			}
			if l.outageSince.IsZero() {
				l.peer.LastConfirmed.Store(max(l.peer.LastConfirmed.Load(), registry.MonotonicNanos(sent)))
			}
		}
		n.foreign = slices.DeleteFunc(n.foreign, func(old listed) bool {
			if old.dropAt.IsZero() || w.now.Before(old.dropAt) {
				return false
			}
			n.Observe(old.election, Record{Member: old.record.Member, Session: old.record.Session})
			return true
		})
		for _, election := range []Key{procedureA, serviceOne, serviceTwo} {
			n.Expire(election)
		}
	}
}

// publish changes the record of a candidate, whether or not the ledger has allowed that.
func (w *testCluster) publish(c *candidate, phase registry.Phase, term uint64) {
	c.phase = phase
	c.term = term
	record := c.listed()
	if w.trace != nil {
		w.addTraceLine("r%d publishes that %s", c.node.index, describe(record))
	}
	c.node.Observe(c.election, record.record)
	for i := range c.node.links {
		if l := &c.node.links[i]; l.intact {
			l.queue = append(l.queue, record)
		}
	}
}

func (w *testCluster) claim(c *candidate) {
	c.won = false
	w.publish(c, registry.Claiming, c.node.BeginVoting(c.id, c.scope))
}

func (w *testCluster) countVotes(c *candidate) {
	progress, term := c.node.CountVotes(c.id, false)
	c.won = progress == Won
	if progress == Restarted {
		w.publish(c, registry.Claiming, term)
	}
	c.node.flush()
}

func (w *testCluster) renew(c *candidate) {
	c.renewal = c.node.Renew(c.id, procedureA, testLease)
	c.askedAt = w.now
	c.node.flush()
}

// confirmLease grants the lease to the callee if its renewal is confirmed, and reports whether it did.
func (w *testCluster) confirmLease(c *candidate) bool {
	if !c.node.Confirmed(c.id, c.renewal) {
		return false
	}
	w.addTraceLine("session %d has the lease of %s", c.id.Session, c.election.URI)
	w.stopJob(c)
	w.jobs = append(w.jobs, job{id: c.id, electionScope: c.electionScope, until: c.askedAt.Add(testLease)})
	w.leases++
	c.renewal = Renewal{}
	return true
}

func (w *testCluster) stopJob(c *candidate) {
	w.jobs = slices.DeleteFunc(w.jobs, func(j job) bool { return j.id == c.id })
}

func (w *testCluster) release(c *candidate) {
	w.addTraceLine("session %d releases the lease of %s", c.id.Session, c.election.URI)
	w.stopJob(c)
	c.node.Release(c.id, func(Key) bool { return true })
	c.node.flush()
}

// wouldGetCall reports whether the router of a candidate would deliver a call to it, as registry.Table.Admits does.
func (w *testCluster) wouldGetCall(c *candidate) bool {
	return c.phase == registry.Active && c.term != 0 && c.node.table.BackedAmong(c.node.Electorate(c.id), c.node.Votes(c.id), c.node.now)
}

// judge checks that no two sessions have overlapping leases or get the same calls, and that terms grow (P8).
func (w *testCluster) judge() {
	w.jobs = slices.DeleteFunc(w.jobs, func(j job) bool { return !w.now.Before(j.until) })
	for i, a := range w.jobs {
		for _, b := range w.jobs[:i] {
			if a.id.Session != b.id.Session && a.overlaps(b.electionScope) {
				w.fail("sessions %d and %d both have a lease", a.id.Session, b.id.Session)
			}
		}
	}
	for _, c := range w.candidates {
		if w.wouldGetCall(c) {
			w.judgeHolder(c)
		} else if c.node.Suspended(c.id) {
			c.suspendedIn = c.term
		}
	}
}

func (w *testCluster) judgeHolder(c *candidate) {
	if c.suspendedIn == c.term {
		c.suspendedIn = 0
		w.resumed++
	}
	excludes := func(id CandidateID, g electionScope) bool {
		return id.Session != c.id.Session && g.overlaps(c.electionScope)
	}
	if c.replacedIn == c.term {
		w.fail("session %d gets calls again in term %d, in which it was replaced", c.id.Session, c.term)
	}
	c.servedIn = c.term
	for _, other := range w.candidates {
		if excludes(other.id, other.electionScope) {
			other.replacedIn = other.servedIn
		}
		if excludes(other.id, other.electionScope) && w.wouldGetCall(other) {
			w.fail("sessions %d and %d both get calls", c.id.Session, other.id.Session)
		}
	}
	for _, j := range w.jobs {
		if excludes(j.id, j.electionScope) {
			w.fail("session %d gets calls while session %d has a lease", c.id.Session, j.id.Session)
		}
	}
	for i, fence := range w.fences {
		if c.procedures&(1<<i) == 0 {
			continue
		}
		// Skip this check after a crash: the order of terms then depends on synchronized clocks and on votes that are counted promptly.
		if c.term < fence && w.crashedAt.IsZero() {
			w.fail("session %d gets calls in term %d, after term %d", c.id.Session, c.term, fence)
		}
		w.fences[i] = max(fence, c.term)
	}
}
