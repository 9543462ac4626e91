package realms

import (
	"strconv"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// While a client moves between routers, other routers need facts about its sessions that clients must not see. A move record
// is such a fact: a key paired with a session ID. It is stored as a session record in a hidden realm, whose name is not a
// valid URI, so no client can join or list that realm. Routers replicate session records, and drop them
// when the router that wrote them is lost.

// moveRecordKind is a kind of replicated record about clients that move between routers. Appended to a realm's name, it
// names the hidden realm that stores these records.
type moveRecordKind string

const (
	// unlistedSessionRecords list, by authid, the new sessions of clients that are moving between routers, until they enter
	// the session list. They count toward the limits of sessions.
	unlistedSessionRecords moveRecordKind = " waiting"
	// successorRecords map the ID of a moving client's old session to the ID of its new session.
	successorRecords moveRecordKind = " successors"
	// movingSessionRecords hold the ID of each session that may be missing from the session list while its client moves
	// between routers. They show other routers that the session is open.
	movingSessionRecords moveRecordKind = " moving"
	// callWaitTimeRecords map the ID of a moving client's new session to the time that each call it will repeat has already waited at
	// the old router.
	callWaitTimeRecords moveRecordKind = " ages"
)

func moveRecordKey(session wamp.ID) string { return strconv.FormatUint(uint64(session), 10) }

// moveRecordRealm returns the hidden realm that stores one kind of replicated records about the given realm's clients that
// move between routers.
func (st *Set) moveRecordRealm(in *Realm, kind moveRecordKind) *cluster.Realm {
	name := in.Name + string(kind)
	st.ChargeRegistryMemory(name, 0) // gives the hidden realm a memory budget, through which Set.Forget later finds it
	return st.Node.Realm(name)
}

// publishMoveRecord publishes to all routers a record that maps key to this session's ID. The returned function removes the record.
func (h *handler) publishMoveRecord(kind moveRecordKind, key string) (remove func()) {
	return h.publishMoveRecordWithDetails(kind, key, nil)
}

// publishMoveRecordWithDetails publishes to all routers a record that maps key to this session's ID and to details, a CBOR dictionary. The
// returned function removes the record.
func (h *handler) publishMoveRecordWithDetails(kind moveRecordKind, key string, details []byte) (remove func()) {
	id := wamp.RandomID()
	h.set.moveRecordRealm(h.realm, kind).Joined(&registry.SessionInfo{Session: id, AuthID: key, AuthRole: moveRecordKey(h.session.ID), Details: string(details)})
	return func() { h.set.Node.CloseSession(id) }
}

// sessionsWithMoveRecord returns the IDs of the sessions, at any router, that have published a record of the given kind and
// key while their client moves between routers.
func (st *Set) sessionsWithMoveRecord(in *Realm, kind moveRecordKind, key string) (sessions []wamp.ID) {
	st.moveRecordRealm(in, kind).SessionsOf(key, func(mark *registry.SessionInfo) bool {
		if id, err := strconv.ParseUint(mark.AuthRole, 10, 64); err == nil {
			sessions = append(sessions, wamp.ID(id))
		}
		return true
	})
	return sessions
}
