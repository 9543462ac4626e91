package tenure

import (
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/standing"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

var (
	// ours is a candidate at the router under test. theirs and third are candidates in the same election at its two peers.
	ours   = CandidateID{serviceOne, 100}
	theirs = CandidateID{serviceOne, 200}
	third  = CandidateID{serviceOne, 300}
)

// fixture is the router under test, one of three in an exclusive election. The test simulates its peers r1 and r2.
type fixture struct {
	*router
	t      *testing.T
	r1, r2 *registry.Member
}

// justStarted returns a router that has linked to its peers, and lacks their lists.
func justStarted(t *testing.T) *fixture {
	table := &registry.Table{}
	table.Quorum.Store(3)
	b := &fixture{router: startRouter(table, newMember(0, 1), epoch), t: t, r1: newMember(1, 1), r2: newMember(2, 1)}
	b.peers = []*registry.Member{b.r1, b.r2}
	linkUp(b.r1, epoch)
	linkUp(b.r2, epoch)
	t.Cleanup(func() { expect(t, "the result of Check", b.Check(), nil) })
	return b
}

// newFixture returns a router that has run for a while.
func newFixture(t *testing.T) *fixture {
	b := justStarted(t)
	b.pass(time.Minute)
	return b
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %+v, want %+v", what, got, want)
	}
}

// pass advances the clock by d, and lets each connected peer confirm a heartbeat.
func (b *fixture) pass(d time.Duration) {
	b.SetTime(b.now.Add(d))
	for _, peer := range b.peers {
		if peer.Up.Load() {
			peer.LastConfirmed.Store(registry.MonotonicNanos(b.now))
		}
	}
}

// list reports a candidate's record with the scope svc.a to the ledger.
func (b *fixture) list(id CandidateID, at *registry.Member, phase standing.Phase, term uint64) {
	b.listWith(id, at, phase, term, scopeA)
}

func (b *fixture) listWith(id CandidateID, at *registry.Member, phase standing.Phase, term uint64, scope cbor.ByteString) {
	b.Observe(id.Election, recordOf(id, at, phase, term, scope))
}

func (b *fixture) term() uint64 {
	record, _ := b.TenureOf(ours, b.self)
	return record.Term
}

func (b *fixture) claim() { b.list(ours, b.self, standing.Claiming, b.BeginVoting(ours, scopeA)) }

// count counts the votes for the local candidate and checks the result. If the claim has restarted, count publishes the new term.
func (b *fixture) count(want Progress) {
	b.t.Helper()
	got, term := b.CountVotes(ours, false)
	expect(b.t, "the progress", got, want)
	if got == Restarted {
		b.list(ours, b.self, standing.Claiming, term)
	}
}

// answer delivers a vote for the local candidate, and reports whether the vote backs a holder.
func (b *fixture) answer(from *registry.Member, granted, binding bool) bool {
	request := VoteRequest{Election: ours.Election, Stamp: uint64(ours.Session), Term: b.term()}
	_, backs := b.OnVote(from, &Vote{Request: request, Granted: granted, Binding: binding})
	return backs
}

// win makes the local candidate the holder, with the votes of both peers.
func (b *fixture) win() {
	b.t.Helper()
	b.claim()
	b.answer(b.r1, true, true)
	b.answer(b.r2, true, true)
	b.count(Won)
	b.list(ours, b.self, standing.Active, b.term())
}

// ask sends a vote request to the router and returns its answer. Any messages sent before the answer stay in b.sent.
func (b *fixture) ask(id CandidateID, from *registry.Member, term uint64) *Vote {
	b.OnVoteRequest(from, &VoteRequest{Election: id.Election, Stamp: uint64(id.Session), Term: term})
	last := b.sent[len(b.sent)-1]
	b.sent = b.sent[:len(b.sent)-1]
	return last.message.(*Vote)
}

// take returns the messages of a type that were sent since the last call, and forgets all others.
func take[T any](b *fixture) (messages []T) {
	for _, e := range b.sent {
		message, ok := e.message.(T)
		if ok {
			messages = append(messages, message)
		}
	}
	b.sent = nil
	return messages
}

// leaseUpdate returns a LeaseUpdate for a candidate with the scope svc.a.
func leaseUpdate(id CandidateID, term, serial uint64, remaining time.Duration) *LeaseUpdate {
	return &LeaseUpdate{CandidateID: id, Term: term, Serial: serial, Remaining: remaining, Scope: ScopeOf(procedureA)}
}
