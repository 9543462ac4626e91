package wire

import (
	"encoding/binary"
	"strings"
	"unsafe"

	"github.com/wamp-operator/wamp-operator/router/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The id of a procedure is local to a replica; see registry/names.go. So a frame that concerns a procedure has
// its name. The sender adds the name to frames that have only the id, and the receiver replaces the id by its
// own. Replicas without control.ProtocolNames get and send the id alone, which for them is the hash.

// Named reports whether the frame has the name of a procedure.
func (f *Frame) Named() bool { return f.Name != registry.ProcedureKey{} }

// SetNameFor prepares a frame for a link with a protocol version.
func (f *Frame) SetNameFor(table *registry.Table, version int) {
	switch {
	case version < control.ProtocolNames:
		f.Name = registry.ProcedureKey{}
	case f.Procedure != 0 && !f.Named():
		f.Name, _ = table.KeyOf(wamp.ID(f.Procedure))
	}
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
