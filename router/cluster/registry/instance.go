package registry

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// CalleeName identifies the session of a callee for people.
type CalleeName struct {
	Session                   wamp.ID
	Instance, AuthID, Address string
}

// String returns the instance, else authid@address.
func (n CalleeName) String() string {
	if n.Instance != "" || n.Address == "" {
		return cmp.Or(n.Instance, n.AuthID)
	}
	return n.AuthID + "@" + n.Address
}

// NameOf returns the name of a callee. After its session has ended, only the instance is known.
func (t *Table) NameOf(e *Entry) CalleeName {
	name := CalleeName{Session: e.Session, Instance: e.Standing().Instance}
	s, ok := t.Sessions.Get(e.Session)
	if !ok {
		return name
	}
	details := wamp.Dict{Format: wamp.CBOR, Raw: []byte(s.Details)}
	name.AuthID = s.AuthID
	name.Instance, _ = details.Str("instance")
	if v, ok := details.Get("transport"); ok {
		transport, _ := v.Dict()
		peer, _ := transport.Str("peer")
		if network, address, _ := strings.Cut(peer, ":"); network != "unix" {
			name.Address = address
		}
	}
	return name
}

// InstanceOf returns the instance of a session, its authid if that was authenticated, and a hash of instance
// and principal. Anonymous sessions of one role are one principal. All are zero for a session without a name.
func (t *Table) InstanceOf(session wamp.ID) (instance, authID string, identity uint64) {
	s, ok := t.Sessions.Get(session)
	if !ok {
		return "", "", 0
	}
	details := wamp.Dict{Format: wamp.CBOR, Raw: []byte(s.Details)}
	if instance, _ = details.Str("instance"); instance == "" {
		return "", "", 0
	}
	if method, _ := details.Str("authmethod"); method != "anonymous" {
		authID = s.AuthID
	}
	return instance, authID, xxhash.Sum64String(strconv.Quote(s.AuthRole)+strconv.Quote(authID)+instance) | 1
}

// PrincipalOf returns the role and the authid that InstanceOf hashes, as one string. It is empty for a session
// without a name.
func (t *Table) PrincipalOf(session wamp.ID) string {
	instance, authID, _ := t.InstanceOf(session)
	s, ok := t.Sessions.Get(session)
	if !ok || instance == "" {
		return ""
	}
	return strconv.Quote(s.AuthRole) + authID
}
