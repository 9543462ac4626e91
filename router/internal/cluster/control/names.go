package control

import (
	"fmt"
	"strconv"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// procedureRef is the name of a procedure in a message. It is encoded as an array.
type procedureRef struct{ name registry.ProcedureKey }

// encodedName is the encoding of a procedureRef.
type encodedName struct {
	_     struct{} `cbor:",toarray"`
	Realm string
	Match wamp.Match
	URI   string
}

func (r procedureRef) slot() registry.SlotID { return registry.SlotOf(r.name.Hash()) }

// MarshalCBOR implements cbor.Marshaler.
func (r procedureRef) MarshalCBOR() ([]byte, error) {
	return cbor.Marshal(encodedName{Realm: r.name.Realm, Match: r.name.Match, URI: r.name.URI})
}

// UnmarshalCBOR implements cbor.Unmarshaler.
func (r *procedureRef) UnmarshalCBOR(b []byte) error {
	var name encodedName
	if err := cborDecodeMode.Unmarshal(b, &name); err != nil {
		return fmt.Errorf("name of a procedure: %w", err)
	}
	r.name = registry.ProcedureKey{Realm: name.Realm, Match: name.Match, URI: name.URI}
	return nil
}

// choosePublicID returns the registration ID that clients see for a new callee. It reuses the ID of the procedure's callees
// in v, or of the approved registrations that are not in v yet. Otherwise the ID is random.
func (m *Machine) choosePublicID(v *registry.CalleeList, approved []pendingGrant) wamp.ID {
	if oldest := v.Find(func(e *registry.Entry) bool { return !e.Left() }); oldest != nil {
		return oldest.PublicID
	}
	if len(approved) > 0 {
		return approved[0].publicID
	}
	return wamp.ID(m.random(int64(wamp.MaxID))) + 1
}

// newApproval returns a successful answer to a registration request. The registration ID for clients, publicID, is encoded
// in the field Text, since the protocol has no field for it.
func newApproval(stamp uint64, invoke registry.Policy, publicID wamp.ID) *registrationGrant {
	return &registrationGrant{Stamp: stamp, Invoke: invoke, Text: strconv.FormatUint(uint64(publicID), 10)}
}

// publicID returns the registration ID for clients that g.Text holds, or 0.
func (g *registrationGrant) publicID() wamp.ID {
	id, _ := strconv.ParseUint(g.Text, 10, 64)
	return wamp.ID(id)
}

// updateCallees changes the callee list of p: it inserts the entry passed as add, or removes the entries for which drop
// returns true. e is the registration that causes the change.
func (m *Machine) updateCallees(p *registry.Procedure, e *registry.Record, add *registry.Entry, drop func(*registry.Entry) bool) {
	before := p.PublicID()
	previous := p.Callees()
	m.Table.UpdateCallees(p, add, drop)
	m.Failover.notePolicyChange(p, previous)
	m.noteListChange(p, e, before)
}

// replaceCallee replaces a callee's entry in the list of p with the changed entry. e is the registration that causes the
// change.
func (m *Machine) replaceCallee(p *registry.Procedure, e *registry.Record, changed *registry.Entry) {
	before := p.PublicID()
	m.Table.ReplaceCallee(p, changed)
	m.noteListChange(p, e, before)
}

// noteListChange is called after the registration e has changed the callees of p. before is the registration ID that clients
// saw for p until then. If the ID is different now, it emits the meta events on_delete for the old ID and on_create for the
// new one, so that subscribers never see a registration change its ID.
func (m *Machine) noteListChange(p *registry.Procedure, e *registry.Record, before wamp.ID) {
	if before == 0 || before == p.PublicID() || p.Key.IsService() {
		return
	}
	m.emit(MetaEvent{Kind: RegistrationDeleted, Realm: p.Key.Realm, Session: e.Key.Session, URI: p.Key.URI, Match: p.Key.Match, ID: before})
	m.emitProcedure(RegistrationCreated, p, e)
}
