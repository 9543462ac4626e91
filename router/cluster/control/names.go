package control

import (
	"fmt"
	"strconv"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ProtocolNames is the first link protocol in which messages and frames have the name of a procedure, and
// records have public ids.
//
// Deprecated: Every supported protocol version has names.
const ProtocolNames = 6

// procedureRef is the name of a procedure in a message. It is encoded as an array.
type procedureRef struct{ name registry.ProcedureKey }

// encodedName is the encoding of a procedureRef.
type encodedName struct {
	_     struct{} `cbor:",toarray"`
	Realm string
	Match registry.Match
	URI   string
}

func (r procedureRef) slot() registry.SlotID { return registry.SlotOf(r.name.Hash()) }

// MarshalCBOR implements cbor.Marshaler.
func (r procedureRef) MarshalCBOR() ([]byte, error) {
	return cbor.Marshal(encodedName{Realm: r.name.Realm, Match: r.name.Match, URI: r.name.URI})
}

// UnmarshalCBOR implements cbor.Unmarshaler.
func (r *procedureRef) UnmarshalCBOR(b []byte) error {
	const majorTypeUnsigned = 0
	if len(b) > 0 && b[0]>>5 == majorTypeUnsigned {
		return nil // the hash in a rotation that the sender has saved for a router of release 0.3.0; it names no procedure
	}
	var name encodedName
	if err := decoding.Unmarshal(b, &name); err != nil {
		return fmt.Errorf("name of a procedure: %w", err)
	}
	r.name = registry.ProcedureKey{Realm: name.Realm, Match: name.Match, URI: name.URI}
	return nil
}

// choosePublicID returns the public id for a further callee of a procedure: that of the other callees, or a new
// one.
func (m *Machine) choosePublicID(v *registry.CalleeList, given []pendingGrant) wamp.ID {
	if oldest := v.Find(func(e *registry.Entry) bool { return !e.Left() }); oldest != nil {
		return oldest.PublicID
	}
	if len(given) > 0 {
		return given[0].publicID
	}
	return wamp.ID(m.random(int64(wamp.MaxID))) + 1
}

// granted returns the grant of a registration. The public id is in Text, since members would reject a further field.
func granted(stamp uint64, invoke registry.Policy, publicID wamp.ID) *grant {
	return &grant{Stamp: stamp, Invoke: invoke, Text: strconv.FormatUint(uint64(publicID), 10)}
}

// publicID returns the public id in the grant of a registration, or 0.
func (g *grant) publicID() wamp.ID {
	id, _ := strconv.ParseUint(g.Text, 10, 64)
	return wamp.ID(id)
}

// updateCallees adds a callee to the list of a procedure, or removes some, because of a record.
func (m *Machine) updateCallees(p *registry.Procedure, e *registry.Record, add *registry.Entry, drop func(*registry.Entry) bool) {
	before := p.PublicID()
	m.Table.UpdateCallees(p, add, drop)
	m.noteListChange(p, e, before)
}

// replaceCallee changes a callee in the list of a procedure because of a record.
func (m *Machine) replaceCallee(p *registry.Procedure, e *registry.Record, changed *registry.Entry) {
	before := p.PublicID()
	m.Table.ReplaceCallee(p, changed)
	m.noteListChange(p, e, before)
}

// noteListChange handles that a record has changed the list of a procedure. If the procedure has another public id
// than before, it is reported as deleted and created, so that observers never see an id change.
func (m *Machine) noteListChange(p *registry.Procedure, e *registry.Record, before wamp.ID) {
	if before == 0 || before == p.PublicID() || p.Key.IsService() {
		return
	}
	m.emit(MetaEvent{Kind: RegistrationDeleted, Realm: p.Key.Realm, Session: e.Key.Session, URI: p.Key.URI, Match: p.Key.Match, ID: before})
	m.emitProcedure(RegistrationCreated, p, e)
}
