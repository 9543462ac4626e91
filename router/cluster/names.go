package cluster

import (
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The id of a procedure is local to a replica; see registry/names.go. So a frame that concerns a procedure has
// its name. The sender adds the name to frames that have only the id, and the receiver replaces the id by its
// own. Replicas without control.ProtocolNames get and send the id alone, which for them is the hash.

// ProcedureID returns the id that this replica uses for a procedure. It is stable while the procedure is
// declared, registered or held.
func (n *Node) ProcedureID(key registry.ProcedureKey) wamp.ID { return n.table.IDOf(key) }

// ProcedureIDsWithHash returns the ids that this replica uses for the procedures with a RegistrationID.
func (n *Node) ProcedureIDsWithHash(hash wamp.ID) []wamp.ID { return n.table.IDsWithHash(hash) }

// ProcedureID is Node.ProcedureID for a procedure of the realm.
func (r *Realm) ProcedureID(match registry.Match, uri string) wamp.ID {
	return r.node.table.IDOf(r.key(match, uri))
}

// HoldProcedureID returns the id that this replica uses for a procedure, and keeps it from other procedures until
// ReleaseProcedureID. It keeps uri.
func (r *Realm) HoldProcedureID(match registry.Match, uri string) wamp.ID {
	return r.node.table.Hold(r.key(match, uri))
}

// ReleaseProcedureID ends one HoldProcedureID.
func (r *Realm) ReleaseProcedureID(id wamp.ID) { r.node.table.Release(id) }

// PublicID returns the id that clients see for the registration of a session here, or 0 if the procedure has no callees.
func (r *Realm) PublicID(registration, session wamp.ID) wamp.ID {
	p, ok := r.node.table.Procedures.Get(registration)
	if !ok {
		return 0
	}
	entries := p.Callees().Entries
	for i := range slices.Backward(entries) { // a session that has just registered is at the end
		if entries[i].Session == session {
			return p.PublicIDOf(&entries[i])
		}
	}
	return p.PublicID()
}

// FindPublicID returns the id that this replica uses for the procedure that clients know by a public id.
func (r *Realm) FindPublicID(public wamp.ID) (wamp.ID, bool) {
	p, ok := r.node.table.FindPublic(public)
	if !ok || p.Key.Realm != r.name {
		return 0, false
	}
	return p.ID, true
}

// NewSubscriptionID returns the public id for a new subscription: that of the other subscribers, else a new one. It
// returns 0 instead of a new id while a replica could not learn it.
func (r *Realm) NewSubscriptionID(match registry.Match, topic string) wamp.ID {
	if t, ok := r.node.table.Topics.Find(r.key(match, topic)); ok {
		return t.ID
	}
	for _, m := range r.node.table.AllMembers() {
		if m != r.node.self && m.Connected.Load() && m.Protocol.Load() < control.ProtocolNames {
			return 0
		}
	}
	return wamp.RandomID()
}

func (r *Realm) key(match registry.Match, uri string) registry.ProcedureKey {
	return registry.ProcedureKey{Realm: r.name, Match: match, URI: uri}
}

// called returns the name of the procedure with exactly the URI of a call.
func (r *routing) called() registry.ProcedureKey {
	return registry.ProcedureKey{Realm: r.realm, Match: registry.Exact, URI: r.uri}
}

// isFor reports whether the procedure that was found under the id of a call is one that the call is meant for.
func (r *routing) isFor(p *registry.Procedure) bool {
	switch {
	case p.Key.Realm != r.realm:
		return false
	case r.pattern:
		return p.Key.Match != registry.Exact && pattern.Matches(p.Key.Match, p.Key.URI, r.uri)
	}
	return p.Key.Match == registry.Exact && p.Key.URI == r.uri
}

// named reports whether the frame has the name of a procedure.
func (f *frame) named() bool { return f.name != registry.ProcedureKey{} }

// setNameFor prepares a frame for a link with a protocol version.
func (f *frame) setNameFor(table *registry.Table, version int) {
	switch {
	case version < control.ProtocolNames:
		f.name = registry.ProcedureKey{}
	case f.procedure != 0 && !f.named():
		f.name, _ = table.KeyOf(wamp.ID(f.procedure))
	}
}

// useLocalID replaces the sender's id in a frame that has arrived.
func (x *calls) useLocalID(f *frame) {
	if f.named() {
		f.procedure = uint64(x.table.IDOf(f.name))
	}
}

// procedureOf returns the procedure that a frame concerns.
func (x *calls) procedureOf(f *frame) (*registry.Procedure, bool) {
	p, ok := x.table.Procedures.Get(wamp.ID(f.procedure))
	if !ok || f.named() && p.Key != f.name {
		return nil, false
	}
	return p, true
}

func appendName(dst []byte, name *registry.ProcedureKey) []byte {
	dst = binary.AppendUvarint(dst, uint64(name.Match))
	dst = append(binary.AppendUvarint(dst, uint64(len(name.Realm))), name.Realm...)
	return append(binary.AppendUvarint(dst, uint64(len(name.URI))), name.URI...)
}

// name decodes what appendName has encoded. Like the payload, the strings refer to the frame.
func (r *frameReader) name() registry.ProcedureKey {
	view := func(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
	match := r.uint32()
	if match > uint32(registry.Wildcard) {
		r.bad = true
	}
	realm := view(r.bytes(false))
	uri := view(r.bytes(false))
	return registry.ProcedureKey{Realm: realm, Match: registry.Match(match), URI: uri}
}

func cloneName(name registry.ProcedureKey) registry.ProcedureKey {
	return registry.ProcedureKey{Realm: strings.Clone(name.Realm), Match: name.Match, URI: strings.Clone(name.URI)}
}
