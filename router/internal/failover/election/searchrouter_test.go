package election

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A router of the search is the real Machine on a real registry.Table. This file stands in for package control: it copies
// lists over ordered links, and drops the list of a router that no other has reached for a tick.

const (
	maxRouters = 4
	// firstSerial is the first serial number of a lease renewal. It is large enough for isCounter to recognize, and below all terms.
	firstSerial = 1 << 40
)

// sharedTables holds the registry tables and members into which each clusterState of a search is loaded.
type sharedTables struct {
	scenario *scenario
	cluster  *clusterState
	tables   [maxRouters]*registry.Table
	// listed has the procedures that were added to each table since it was last emptied.
	listed [maxRouters][]*registry.Procedure
	// loaded has the version of the declarations in each table, plus one.
	loaded  [maxRouters]int
	members map[[3]int]*registry.Member
	// trace is nil unless a trace is being written.
	trace *[]string
}

// member returns one router's record of a run of another router. at is the index of the first router, and of is that of the second.
func (s *sharedTables) member(at, of, run int) *registry.Member {
	m := s.members[[3]int{at, of, run}]
	if m == nil {
		m = registry.NewMember(member.ID(fmt.Sprintf("r%d.%d", of, run)), fmt.Sprint("r", of))
		s.members[[3]int{at, of, run}] = m
	}
	return m
}

// router is the state of one router.
type router struct {
	shared *sharedTables
	index  int
	// machine is nil while the router is down. run counts how often the router has started.
	machine *Machine
	run     int
	// version is the version of the router's declarations: 0 before the edit, 1 after it.
	version int
	// slow is true while heartbeats on the router's links are confirmed late. slowTicks counts the ticks in that state.
	slow      bool
	slowTicks int
	links     [maxRouters]link
	records   []record
	// changes holds the changes of the router's own records that it has not sent yet.
	changes []record
}

// link is a router's state of its link to another router.
type link struct {
	run, count int
	up, synced bool
	// silent reports that the link is broken, and that this router has yet to notice that. silentTicks counts the ticks
	// since then.
	silent      bool
	silentTicks int
}

// record is an entry in a list. In a packet, removed marks the removal of the entry.
type record struct {
	key     Key
	entry   registry.Entry
	votes   []registry.Vote
	removed bool
}

// packet is a change of a list, a whole list, or a message.
type packet struct {
	from, to int
	records  []record
	whole    bool
	message  Message
}

// link returns a number for the link and the direction of a packet. It is not 0.
func (p *packet) link() int { return p.from*maxRouters + p.to }

func (r *router) table() *registry.Table { return r.shared.tables[r.index] }

func (r *router) self() *registry.Member { return r.shared.member(r.index, r.index, r.run) }

func (r *router) peer(index int) *registry.Member {
	return r.shared.member(r.index, index, r.links[index].run)
}

// clock returns the time at the router. The clock of router 1 is an hour behind, to check that terms do not depend on clocks.
func (r *router) clock() time.Time {
	if r.index == 1 && !r.shared.scenario.quickRestart {
		return r.shared.cluster.now.Add(-time.Hour)
	}
	return r.shared.cluster.now
}

// start starts or restarts the router with empty state.
func (r *router) start() {
	r.run++
	r.records = nil
	r.machine = New(r, r.table(), r.self(), slog.New(slog.DiscardHandler))
	r.ledgerField("serial").SetUint(firstSerial << r.index)
	if r.shared.scenario.quickRestart {
		r.machine.SetTime(r.clock().Add(-quickRestartLease * 3 / 2))
	}
	r.load()
	r.step(r.declare)
}

// load puts the state of the router into its table.
func (r *router) load() {
	if r.machine == nil {
		return
	}
	t := r.table()
	for _, p := range r.shared.listed[r.index] {
		if len(p.Callees().Entries) > 0 {
			t.UpdateCallees(p, nil, func(*registry.Entry) bool { return true })
		}
	}
	r.shared.listed[r.index] = r.shared.listed[r.index][:0]
	r.loadDeclarations()
	r.loadMembers()
	for _, services := range []bool{true, false} {
		for i := range r.records {
			if r.records[i].key.IsService() == services {
				t.UpdateCallees(r.procedure(r.records[i].key), &r.records[i].entry, nil)
			}
		}
	}
	r.machine.host = r
	r.ledgerField("host").Set(reflect.ValueOf(ledgerHost{r.machine}))
}

// ledgerField returns a private field of the router's ledger, which the search copies like all other state.
func (r *router) ledgerField(name string) reflect.Value {
	return settable(reflect.ValueOf(r.machine.ledger).Elem().FieldByName(name))
}

// procedure returns a procedure of the table, and adds it if there is none.
func (r *router) procedure(key Key) *registry.Procedure {
	p, ok := r.table().Find(key)
	if !ok {
		p = r.table().FindOrAdd(key)
		r.shared.listed[r.index] = append(r.shared.listed[r.index], p)
	}
	return p
}

func (r *router) loadDeclarations() {
	if r.shared.loaded[r.index] != r.version+1 {
		r.shared.loaded[r.index] = r.version + 1
		r.table().SetDeclared(r.shared.scenario.declarations(r.version))
	}
}

// loadMembers sets the members from the links. Each link that is up has just confirmed a heartbeat, unless one of its routers is slow.
func (r *router) loadMembers() {
	r.self().Up.Store(true)
	for i, l := range r.links {
		if i == r.index {
			continue
		}
		for run := 1; run <= l.run; run++ {
			up := l.up && run == l.run
			m := r.shared.member(r.index, i, run)
			m.Up.Store(up)
			m.Connected.Store(up)
			m.LinkCount.Store(uint64(l.count))
			m.LastConfirmed.Store(0)
			if up && !r.isLate(i) {
				m.LastConfirmed.Store(registry.MonotonicNanos(r.clock()))
			}
		}
	}
}

// isLate reports whether the confirmations of another router are late.
func (r *router) isLate(other int) bool {
	return r.slow || r.shared.cluster.routers[other].slow || r.links[other].silentTicks > 0
}

func (r *router) declare() {
	r.loadDeclarations()
	var procedures []*registry.Procedure
	r.table().Procedures.Each(func(_ wamp.ID, p *registry.Procedure) { procedures = append(procedures, p) })
	slices.SortFunc(procedures, func(a, b *registry.Procedure) int { return a.Key.Compare(b.Key) })
	for _, p := range procedures {
		r.table().UpdateCallees(p, nil, nil)
	}
	r.machine.ApplyDeclarations(procedures)
}

// step passes an input to the machine, and carries out the output.
func (r *router) step(input func()) {
	w := r.shared.cluster
	m := r.machine
	r.loadMembers()
	m.SetTime(r.clock())
	input()
	var members PeerSummary
	reached := 1
	for i, l := range r.links {
		members.Hash = members.Hash*128 + uint64(l.count)*4
		if l.up {
			members.Hash++
		}
		if l.up && !r.isLate(i) {
			members.Hash++
			reached++
		}
	}
	members.CutOff = reached == 1 || int64(2*reached) <= r.table().Quorum.Load()
	m.SetPeerSummary(members)
	m.Run()
	if len(m.scheduler.backlog) > 0 {
		w.fail("r%d still has queued elections after Run, want none", r.index)
	}
	r.flush()
	out := m.Out
	m.Out = Output{}
	for _, e := range out.Messages {
		r.send(int(e.To.Replica[1]-'0'), &packet{message: e.Message})
	}
	for _, a := range out.Grants {
		w.deliverLeaseReply(a)
	}
	for _, callback := range out.Callbacks {
		callback()
	}
	err := Check(m)
	if err != nil {
		w.fail("r%d: %v", r.index, err)
	}
	w.judge()
}

func (r *router) flush() {
	if len(r.changes) == 0 {
		return
	}
	for to := range maxRouters {
		r.send(to, &packet{records: r.changes})
	}
	r.changes = nil
}

func (r *router) send(to int, p *packet) {
	if r.links[to].up && !r.links[to].silent {
		p.from = r.index
		p.to = to
		r.shared.cluster.packets = append(r.shared.cluster.packets, p)
	}
}

// sendInitialSync sends the initial messages of a new link, and the router's whole list.
func (r *router) sendInitialSync(to int) {
	for _, message := range r.machine.InitialSyncMessages() {
		r.send(to, &packet{message: message})
	}
	list := &packet{whole: true}
	for _, own := range r.records {
		if own.entry.Member == r.self() {
			list.records = append(list.records, own)
		}
	}
	r.send(to, list)
}

func (r *router) receive(p *packet) {
	from := r.peer(p.from)
	if p.message != nil {
		r.machine.Receive(from, p.message)
		return
	}
	if p.whole {
		r.removeWhere(func(old record) bool {
			kept := func(next record) bool { return next.key == old.key && next.entry.Session == old.entry.Session }
			return old.entry.Member == from && !slices.ContainsFunc(p.records, kept)
		})
		r.links[p.from].synced = true
		r.machine.NoteRegistrationsReceived()
	}
	for _, next := range p.records {
		next.entry.Member = from
		next.entry.Handle = nil
		next.votes = nil
		r.apply(next)
	}
}

func (r *router) removeWhere(which func(record) bool) {
	for _, old := range slices.Clone(r.records) {
		if which(old) {
			old.removed = true
			r.apply(old)
		}
	}
}

// apply adds, replaces or removes a record, as package control does.
func (r *router) apply(next record) {
	t := r.table()
	p := r.procedure(next.key)
	before := p.Callees()
	old := before.FindSession(next.entry.Member, next.entry.Session)
	r.records = slices.DeleteFunc(r.records, func(other record) bool { return other.key == next.key && other.entry.Session == next.entry.Session })
	if next.removed {
		t.UpdateCallees(p, nil, func(e *registry.Entry) bool { return e == old })
		r.machine.OnRegistrationChanged(p, before, old, nil)
		return
	}
	r.records = append(r.records, next)
	slices.SortFunc(r.records, func(a, b record) int {
		return cmp.Or(a.key.Compare(b.key), cmp.Compare(a.entry.Session, b.entry.Session))
	})
	t.UpdateCallees(p, &next.entry, func(e *registry.Entry) bool { return e == old })
	r.machine.OnRegistrationChanged(p, before, old, &next.entry)
}

// Put implements Host.
func (r *router) Put(own registry.Record, handle registry.CalleeHandle) {
	next := record{key: own.Key.Procedure()}
	next.entry = registry.Entry{Stamp: own.Stamp, Session: own.Key.Session, Invoke: own.Invoke, Member: r.self(), Handle: handle}
	next.votes, _ = r.machine.Votes(next.key, &next.entry) // the electorate is not needed, since the number of routers is fixed
	next.entry.SetStanding(own.Detail, next.votes)
	p := r.procedure(next.key)
	old := p.Callees().FindSession(r.self(), own.Key.Session)
	if old == nil {
		described := r.machine.InitialState(p, &next.entry)
		next.entry.SetStanding(described.Encode(), nil)
	}
	r.addToTrace(next.key, old, &next.entry)
	r.changes = append(r.changes, next)
	r.apply(next)
}

// Remove implements Host.
func (r *router) Remove(key registry.RecordKey) {
	next := record{key: key.Procedure(), removed: true}
	next.entry = *r.machine.list(next.key).FindSession(r.self(), key.Session)
	r.changes = append(r.changes, next)
	r.apply(next)
}

// addToTrace adds a change of a phase or a term to the trace. old may be nil.
func (r *router) addToTrace(key Key, old, next *registry.Entry) {
	s := next.Standing()
	if r.shared.trace == nil || old == nil || (old.Standing().Phase == s.Phase && old.Standing().Term == s.Term) {
		return
	}
	published := []string{"a standby", "claiming", "active", "finishing", "handed over"}
	r.shared.cluster.addTraceLine("    %s is %s in %s, term %s", instanceName(next.Session), published[s.Phase], key.URI, termName(s.Term))
}

// Peers implements Host.
func (r *router) Peers() (peers []*registry.Member) {
	for i, l := range r.links {
		if i != r.index && l.run > 0 {
			peers = append(peers, r.peer(i))
		}
	}
	return peers
}

// FoundedCluster implements Host. The search restarts routers of a running cluster.
func (*router) FoundedCluster() bool { return false }

// HasAllRegistrations implements Host.
func (r *router) HasAllRegistrations() bool {
	for i := range r.shared.scenario.size() {
		if i != r.index && !r.links[i].synced {
			return false
		}
	}
	return true
}

// Ping implements Host. Instances answer at once.
func (r *router) Ping(callee *registry.Entry, _ Key) PingResult {
	if callee.Member.Up.Load() {
		return Alive
	}
	return Silent
}

// Revoke implements Host.
func (r *router) Revoke(key registry.RecordKey) {
	p := r.procedure(key.Procedure())
	r.shared.cluster.addTraceLine("    %s loses its registration of %s", instanceName(key.Session), key.URI)
	r.machine.Withdraw(p, p.Callees().FindSession(r.self(), key.Session), false)
}

// register handles the REGISTERs of a session for the procedures that it lacks. With the policy single, the router stands in for
// the owner, and refuses a procedure that a reachable callee has.
func (r *router) register(session wamp.ID, stamp uint64) {
	for _, procedure := range procedures {
		list := r.machine.list(procedure)
		invoke := registry.First
		d := r.table().Declaration(procedure)
		if d != nil {
			invoke = d.Invoke
		}
		taken := list.Find(func(e *registry.Entry) bool { return e.Member.Up.Load() && !e.Left() }) != nil
		switch {
		case list.FindSession(r.self(), session) != nil:
		case invoke == registry.Single && taken:
			r.machine.NoteRefused(serviceKey(procedure, d.Service), procedure, session)
		default:
			key := registry.RecordKey{Realm: realm, URI: procedure.URI, Session: session}
			r.Put(registry.Record{Key: key, Stamp: stamp, Invoke: invoke}, callee{shared: r.shared, session: session})
		}
	}
}

// Acknowledged implements Host, for the latest version.
func (r *router) Acknowledged(uint64) bool { return r.hasDelivered() }

// The remaining methods of Host concern reports and returning callees. The simulation covers those, so the search uses stubs.

func (*router) IsReconnectingAfterPause(*registry.CalleeList) bool                      { return false }
func (*router) Version() uint64                                                         { return 0 }
func (*router) Registering(Key, wamp.ID) bool                                           { return false }
func (*router) DropIfSilent(wamp.ID, time.Time)                                         {}
func (*router) MaxPosition(Key) uint64                                                  { return 0 }
func (*router) Failures(Key, *registry.Entry) int                                       { return 0 }
func (*router) FailbackWait(_ Key, _ *registry.Entry, wait time.Duration) time.Duration { return wait }
func (*router) Cause(Key, *registry.CalleeList, *registry.Entry) registry.Cause {
	return registry.Registered
}

// callee is the handle of a session. Its calls are never slow, so it needs no pause between them.
type callee struct {
	shared  *sharedTables
	session wamp.ID
}

var _ Callee = callee{}

// These invocation ids are the indexes of instance.streams.
const (
	endlessStream wamp.ID = iota + 1
	streamWithEnd
)

func (callee) WaitRoom(context.Context) error                     { return nil }
func (callee) SlowProcedures(time.Duration) []longcalls.Procedure { return nil }
func (callee) AwaitGap(bool)                                      {}
func (callee) NoteDelay(longcalls.Call)                           {}

// UnfinishedOf implements Callee.
func (c callee) UnfinishedOf(selects func(wamp.Match, string) bool, _ time.Time) (work Work) {
	if c.Disconnected() {
		return work
	}
	own := c.shared.cluster.instanceOf(c.session)
	for i, procedure := range procedures {
		if own.calls[i].open && selects(procedure.Match, procedure.URI) {
			id := wamp.ID(c.shared.cluster.now.UnixMicro()) // a call lasts for one tick; see also isCounter
			work = Work{Oldest: id, Newest: id, HasShort: true}
		}
	}
	streamed := longcalls.Procedure{Match: procedures[1].Match, URI: procedures[1].URI}
	if !selects(streamed.Match, streamed.URI) {
		return work
	}
	if own.streams[endlessStream] {
		work.Add(Work{Oldest: endlessStream, Newest: endlessStream})
		work.HasShort = work.Newest != endlessStream
		work.Long = []longcalls.Call{{ID: endlessStream, Age: time.Hour, Procedure: streamed, Stream: true, Streamed: true}}
	}
	if own.streams[streamWithEnd] {
		work.Ending = []wamp.ID{streamWithEnd}
	}
	return work
}

// Disconnected implements Callee. No instance sends GOODBYE.
func (c callee) Disconnected() bool {
	return c.shared.cluster.instanceOf(c.session).session != c.session
}

// EndStreams implements Callee.
func (c callee) EndStreams(streams []wamp.ID, _ string) {
	for _, id := range streams {
		c.shared.cluster.addTraceLine("    stream %d of %s is ended", id, instanceName(c.session))
		c.shared.cluster.instanceOf(c.session).streams[id] = false
	}
}

// GiveUpStream implements Callee. The search has no timer for a stream that may run on for a while, so it
// leaves that stream open.
func (c callee) GiveUpStream(call longcalls.Call, after time.Duration, _ bool) {
	if after <= 0 {
		c.EndStreams([]wamp.ID{call.ID}, "")
	}
}
