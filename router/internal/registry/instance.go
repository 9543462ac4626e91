package registry

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// CalleeName identifies a callee's session in logs, errors and reports.
type CalleeName struct {
	Session                   wamp.ID
	Instance, AuthID, Address string
	// PodNamespace is the namespace of the pod that the callee's token is bound to, or "".
	PodNamespace string `cbor:",omitempty"`
}

// String returns the instance name, or else authid@address, or only the authid if there is no address.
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
	name.PodNamespace, _ = details.Str("pod_namespace")
	name.Address = s.transportAddress("peer")
	return name
}

// ForwardedPeer is the key of an address from X-Forwarded-For in the "transport" of a session's details. The key "peer" then
// holds the proxy's address. They are kept apart because routers report "peer" to the operator as proof of
// a callee's pod, and a header can be forged.
const ForwardedPeer = "forwarded_peer"

// ClientAddress returns the address of the session's client for display, or "" on a Unix socket. Unlike the Address of a
// CalleeName, it may come from X-Forwarded-For.
func (s *SessionInfo) ClientAddress() string {
	return cmp.Or(s.transportAddress(ForwardedPeer), s.transportAddress("peer"))
}

// transportAddress returns the address under key in the session's transport details, without its network prefix. It returns
// "" for a Unix socket.
func (s *SessionInfo) transportAddress(key string) string {
	value, ok := wamp.Dict{Format: wamp.CBOR, Raw: []byte(s.Details)}.Get("transport")
	if !ok {
		return ""
	}
	transport, _ := value.Dict()
	peer, _ := transport.Str(key)
	network, address, _ := strings.Cut(peer, ":")
	if network == "unix" {
		return ""
	}
	return address
}

// InstanceOf returns a session's instance name, its authid if that was authenticated, and a hash of instance name and
// principal. Anonymous sessions of one role are one principal, unless an authenticator has named them. The hash is 0 without
// an instance name. The patterns in failover.prefer and spec.traffic are matched against instance and authID.
func (t *Table) InstanceOf(session wamp.ID) (instance, authID string, identity uint64) {
	s, ok := t.Sessions.Get(session)
	if !ok {
		return "", "", 0
	}
	details := wamp.Dict{Format: wamp.CBOR, Raw: []byte(s.Details)}
	instance, _ = details.Str("instance")
	authID = authenticatedID(&s.SessionInfo)
	if instance == "" {
		return "", authID, 0
	}
	return instance, authID, xxhash.Sum64String(strconv.Quote(s.AuthRole)+strconv.Quote(authID)+instance) | 1
}

// PrincipalOf returns a session's role and authenticated authid as one string. It is empty for a session without an instance
// name.
func (t *Table) PrincipalOf(session wamp.ID) string {
	instance, authID, _ := t.InstanceOf(session)
	s, ok := t.Sessions.Get(session)
	if !ok || instance == "" {
		return ""
	}
	return strconv.Quote(s.AuthRole) + authID
}

// authenticatedID returns the authid of a session, or "" if the router has made it up.
func authenticatedID(s *SessionInfo) string {
	details := wamp.Dict{Format: wamp.CBOR, Raw: []byte(s.Details)}
	method, _ := details.Str("authmethod")
	provider, _ := details.Str("authprovider")
	return succession.Principal(s.AuthID, method, provider)
}

// Instance identifies a named callee across its sessions.
type Instance struct{ Realm, AuthRole, AuthID, Name string }

// Instance returns the identity that a client keeps across its sessions, and reports whether the session has an instance
// name.
func (s *SessionInfo) Instance() (Instance, bool) {
	name, _ := wamp.Dict{Format: wamp.CBOR, Raw: []byte(s.Details)}.Str("instance")
	if name == "" {
		return Instance{}, false
	}
	return Instance{Realm: s.Realm, AuthRole: s.AuthRole, AuthID: authenticatedID(s), Name: strings.Clone(name)}, true
}
