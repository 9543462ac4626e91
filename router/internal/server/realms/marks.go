package realms

import (
	"strconv"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// During a move, other routers need facts about sessions that clients must not see. A mark is such a fact: a key with a
// session id. It travels as the record of a session in a realm whose name is no URI, so no client can join or list that
// realm. Routers of every release replicate such records, and drop them when their router is lost.

// markKind is appended to the name of a realm to name the realm of its marks.
type markKind string

const (
	// waitingMarks have the authid of each successor that is not listed yet. They count toward the limits of sessions.
	waitingMarks markKind = " waiting"
	// successorMarks have the id of a predecessor, and name its successor.
	successorMarks markKind = " successors"
	// movingMarks have the id of each session in moves.sessions.
	movingMarks markKind = " moving"
	// ageMarks have the id of a successor, and as their details the ages of the calls that it is to repeat.
	ageMarks markKind = " ages"
)

func markKey(session wamp.ID) string { return strconv.FormatUint(uint64(session), 10) }

// marks returns the list that has one kind of marks of a realm.
func (r *Set) marks(in *Realm, kind markKind) *cluster.Realm {
	name := in.Name + string(kind)
	r.CountList(name, 0) // Forget drops the handles of the realms that have been counted
	return r.Node.Realm(name)
}

// mark adds a mark that names the session, and returns the function that removes it.
func (h *handler) mark(kind markKind, key string) (remove func()) {
	return h.markWith(kind, key, nil)
}

// markWith is mark with details, which are a CBOR dictionary.
func (h *handler) markWith(kind markKind, key string, details []byte) (remove func()) {
	id := wamp.RandomID()
	h.set.marks(h.realm, kind).Joined(&cluster.SessionInfo{Session: id, AuthID: key, AuthRole: markKey(h.session.ID), Details: string(details)})
	return func() { h.set.Node.CloseSession(id) }
}

// marked returns the sessions that the marks with a key name.
func (r *Set) marked(in *Realm, kind markKind, key string) (sessions []wamp.ID) {
	r.marks(in, kind).SessionsOf(key, func(mark *cluster.SessionInfo) bool {
		if id, err := strconv.ParseUint(mark.AuthRole, 10, 64); err == nil {
			sessions = append(sessions, wamp.ID(id))
		}
		return true
	})
	return sessions
}
