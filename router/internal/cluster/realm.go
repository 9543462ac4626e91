package cluster

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is the part of a Node that one realm uses.
type Realm struct {
	node *Node
	name string
}

// Realm returns the handle of a realm.
func (n *Node) Realm(name string) *Realm {
	r, ok := n.realms.Load(name)
	if !ok {
		r, _ = n.realms.LoadOrStore(name, &Realm{node: n, name: name})
	}
	return r.(*Realm)
}

// Register adds a session to the callee list of a procedure. done is called once, without locks:
// with the registration id when every live replica has the new list, else with an error. It may not be
// called if the session ends first. Register blocks while there are more registrations than the
// cluster can handle at a time.
func (r *Realm) Register(reg Registration, done func(registration wamp.ID, err error)) {
	k := registry.RecordKey{Realm: r.name, URI: reg.URI, Match: reg.Match, Session: reg.Session}
	r.node.core.Submit(r.node.ctx, reg.Via, r.name, reg.Session, func(m *control.Machine) {
		m.Register(k, reg.Invoke, reg.Flags, reg.Callee, done)
	})
}

// Unregister removes a session from the callee list of a procedure. done is called when every live
// replica has the new list, or with an *Error if the session is not on the list.
func (r *Realm) Unregister(session, registration wamp.ID, done func(error)) {
	found := false
	r.node.stepInOrder(session, func(m *control.Machine) {
		p, ok := m.Table.Procedures.Get(registration)
		if ok && p.Key.Realm == r.name {
			k := registry.RecordKey{Realm: r.name, URI: p.Key.URI, Match: p.Key.Match, Session: session}
			found = m.Unregister(k, func() { done(nil) })
		}
	})
	if !found {
		done(&registry.Error{URI: wamp.ErrNoSuchRegistration, Message: fmt.Sprintf(
			"this session has no registration %d", registration)})
	}
}
