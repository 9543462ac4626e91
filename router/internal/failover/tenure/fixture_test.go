package tenure

import (
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

var (
	// localCandidate is a candidate at the router under test. peerCandidate and thirdCandidate are candidates in the same election at
	// its two peers.
	localCandidate = CandidateID{serviceOne, 100}
	peerCandidate  = CandidateID{serviceOne, 200}
	thirdCandidate = CandidateID{serviceOne, 300}
)

// fixture is the router under test, one of three in an exclusive election. The test simulates its peers r1 and r2.
type fixture struct {
	*router
	t      *testing.T
	r1, r2 *registry.Member
}

// justStartedFixture returns a router that has linked to its peers, and lacks their lists.
func justStartedFixture(t *testing.T) *fixture {
	table := &registry.Table{}
	table.Quorum.Store(3)
	b := &fixture{router: startRouter(table, newMember(0, 1), epoch), t: t, r1: newMember(1, 1), r2: newMember(2, 1)}
	b.peers = []*registry.Member{b.r1, b.r2}
	linkUp(b.r1, epoch)
	linkUp(b.r2, epoch)
	t.Cleanup(func() { expect(t, "the result of Check", Check(b.Ledger), nil) })
	return b
}

// newFixture returns a router that has run for a while.
func newFixture(t *testing.T) *fixture {
	b := justStartedFixture(t)
	b.advance(time.Minute)
	return b
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %+v, want %+v", what, got, want)
	}
}

// advance moves the clock forward by d, and lets each connected peer confirm a heartbeat.
func (b *fixture) advance(d time.Duration) {
	b.SetTime(b.now.Add(d))
	for _, peer := range b.peers {
		if peer.Up.Load() {
			peer.LastConfirmed.Store(registry.MonotonicNanos(b.now))
		}
	}
}

// observeRecord reports a candidate's record with the scope svc.a to the ledger.
func (b *fixture) observeRecord(id CandidateID, at *registry.Member, phase registry.Phase, term uint64) {
	b.observeRecordWithScope(id, at, phase, term, scopeA)
}

func (b *fixture) observeRecordWithScope(id CandidateID, at *registry.Member, phase registry.Phase, term uint64, scope cbor.ByteString) {
	b.Observe(id.Election, recordOf(id, at, phase, term, scope))
}

func (b *fixture) term() uint64 {
	record, _ := b.TenureOf(localCandidate, b.self)
	return record.Term
}

func (b *fixture) claim() {
	b.observeRecord(localCandidate, b.self, registry.Claiming, b.BeginVoting(localCandidate, scopeA))
}

// expectProgress counts the votes for the local candidate and checks the result. If the claim has restarted, it publishes the new term.
func (b *fixture) expectProgress(want Progress) {
	b.t.Helper()
	got, term := b.CountVotes(localCandidate, false)
	expect(b.t, "the progress", got, want)
	if got == Restarted {
		b.observeRecord(localCandidate, b.self, registry.Claiming, term)
	}
}

// receiveVote delivers a vote for the local candidate, and reports whether the vote backs a holder.
func (b *fixture) receiveVote(from *registry.Member, granted, binding bool) bool {
	request := VoteRequest{Election: localCandidate.Election, Stamp: uint64(localCandidate.Session), Term: b.term()}
	_, backs := b.OnVote(from, &Vote{Request: request, Granted: granted, Binding: binding})
	return backs
}

// win makes the local candidate the holder, with the votes of both peers.
func (b *fixture) win() {
	b.t.Helper()
	b.claim()
	b.receiveVote(b.r1, true, true)
	b.receiveVote(b.r2, true, true)
	b.expectProgress(Won)
	b.observeRecord(localCandidate, b.self, registry.Active, b.term())
}

// requestVote sends a vote request to the router and returns its answer. Any messages sent before the answer stay in b.sent.
func (b *fixture) requestVote(id CandidateID, from *registry.Member, term uint64) *Vote {
	b.OnVoteRequest(from, &VoteRequest{Election: id.Election, Stamp: uint64(id.Session), Term: term})
	last := b.sent[len(b.sent)-1]
	b.sent = b.sent[:len(b.sent)-1]
	return last.message.(*Vote)
}

// takeSent returns the messages of a type that were sent since the last call, and forgets all others.
func takeSent[T any](b *fixture) (messages []T) {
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
