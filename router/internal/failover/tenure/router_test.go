package tenure

import (
	"fmt"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	realm = "r"
	// testLease is the declared duration of leases, and honoredLease is how long routers honor such a lease.
	testLease    = 2 * time.Second
	honoredLease = testLease * 11 / 10
)

var (
	epoch = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

	procedureA = Key{Realm: realm, URI: "svc.a"}
	procedureB = Key{Realm: realm, URI: "svc.b"}
	serviceOne = registry.ServiceKey(realm, "one")
	serviceTwo = registry.ServiceKey(realm, "two")

	scopeA      = ScopeOf(procedureA).Encode()
	scopeB      = ScopeOf(procedureB).Encode()
	scopePrefix = NewScope(nil, []Key{{Realm: realm, Match: wamp.Prefix, URI: "svc."}}).Encode()
)

// router is a Ledger with a fake host that records the ledger's requests.
type router struct {
	*Ledger
	peers []*registry.Member

	exclusive, hasAllLists, founded bool
	declared                        cbor.ByteString

	sent         []envelope
	woken        []CandidateID
	wakesAt      []time.Time
	expiresAt    []time.Time
	leaseChanges int
}

type envelope struct {
	to      *registry.Member
	message any
}

// newMember returns the member record for one start of a router, without a link.
func newMember(index, run int) *registry.Member {
	m := registry.NewMember(member.ID(fmt.Sprintf("r%d.%d", index, run)), fmt.Sprint("r", index))
	return m
}

func startRouter(table *registry.Table, self *registry.Member, now time.Time) *router {
	r := &router{exclusive: true}
	self.Up.Store(true)
	r.Ledger = New(r, table, self)
	r.SetTime(now)
	return r
}

func linkUp(m *registry.Member, now time.Time) {
	m.LinkCount.Add(1)
	m.Up.Store(true)
	m.Connected.Store(true)
	m.LastConfirmed.Store(registry.MonotonicNanos(now))
}

func linkDown(m *registry.Member) {
	m.Up.Store(false)
	m.Connected.Store(false)
	m.LastConfirmed.Store(0)
}

// recordOf returns the record of a candidate. Its RegistrationSeq is the number of its session.
func recordOf(id CandidateID, at *registry.Member, phase registry.Phase, term uint64, scope cbor.ByteString) Record {
	r := Record{Member: at, Session: id.Session, RegistrationSeq: uint64(id.Session)}
	if phase != registry.Standby {
		r.Tenure = registry.Tenure{Phase: phase, Term: term, Scope: scope}
	}
	return r
}

func (r *router) Peers() []*registry.Member         { return r.peers }
func (r *router) HasAllRegistrations() bool         { return r.hasAllLists }
func (r *router) FoundedCluster() bool              { return r.founded }
func (r *router) Exclusive(Key) bool                { return r.exclusive }
func (r *router) LeaseDuration(Key) time.Duration   { return testLease }
func (r *router) DeclaredScope(Key) cbor.ByteString { return r.declared }
func (r *router) Send(to *registry.Member, message any) {
	r.sent = append(r.sent, envelope{to, message})
}
func (r *router) Wake(id CandidateID)                { r.woken = append(r.woken, id) }
func (r *router) WakeAt(_ CandidateID, at time.Time) { r.wakesAt = append(r.wakesAt, at) }
func (r *router) ExpireAt(_ Key, at time.Time)       { r.expiresAt = append(r.expiresAt, at) }
func (r *router) LeaseChanged(Key)                   { r.leaseChanges++ }
