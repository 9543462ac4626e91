package simulation

import (
	"errors"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// An owner revokes no registration until it has the lists of all members, because the oldest registration may be on a missing list.
func TestSecondCalleeWithInvokeSingleIsUnregisteredOnlyAfterAllRoutersHaveSynced(t *testing.T) {
	t.Parallel()
	s := newSimNet(1)
	a := s.start("a")
	s.run(s.now.Add(2 * time.Second))
	var revoked []registry.RecordKey
	a.revoked = func(k registry.RecordKey) { revoked = append(revoked, k) }
	a.step(func(m *control.Machine) {
		for session := range wamp.ID(2) {
			k := registry.RecordKey{Realm: "realm1", URI: "com.example.one", Session: session + 1}
			if !m.InsertOwn(registry.Record{Key: k, Stamp: uint64(session) + 1, Invoke: registry.Single}, &echo{}) {
				t.Fatal("InsertOwn = false, want true")
			}
		}
		m.Table.ListsIncomplete.Store(true)
		m.RevokeRivals()
		if len(m.Out.Revoked) > 0 {
			t.Errorf("the owner revoked %v while lists were missing, want no revocation", m.Out.Revoked)
		}
	})
	s.run(s.now.Add(2 * control.RivalRetry))
	if len(revoked) == 0 || revoked[0].Session != 2 {
		t.Errorf("the owner revoked %v, want the newer registration, of session 2", revoked)
	}
}

// If an older registration of a single procedure appears while a REGISTER waits for confirmation, that REGISTER fails with
// procedure_already_exists. The session does not get REGISTERED followed by a revocation.
func TestPendingRegisterWithInvokeSingleIsRefusedWhenAnOlderRegistrationAppears(t *testing.T) {
	t.Parallel()
	s := newSimNet(1)
	a := s.start("a")
	s.run(s.now.Add(2 * time.Second))
	a.revoked = func(k registry.RecordKey) {
		t.Errorf("session %d was revoked before it got REGISTERED, want its REGISTER refused", k.Session)
	}
	answers := map[wamp.ID][]error{}
	a.step(func(m *control.Machine) {
		for session := range wamp.ID(2) {
			k := registry.RecordKey{Realm: "realm1", URI: "com.example.one", Session: session + 1}
			if !m.InsertOwn(registry.Record{Key: k, Stamp: uint64(session) + 1, Invoke: registry.Single}, &echo{}) {
				t.Fatal("InsertOwn = false, want true")
			}
			if session == 1 {
				m.ConfirmRegistration(k, func(err error) { answers[k.Session] = append(answers[k.Session], err) })
			}
		}
	})
	s.run(s.now.Add(2 * control.RivalRetry))
	var refused *registry.Error
	if got := answers[2]; len(got) != 1 || !errors.As(got[0], &refused) || refused.URI != wamp.ErrProcedureAlreadyExists {
		t.Errorf("the newer REGISTER was answered with %v, want %s once", got, wamp.ErrProcedureAlreadyExists)
	}
	p, ok := a.m.Table.Find(registry.ProcedureKey{Realm: "realm1", URI: "com.example.one"})
	if !ok || len(p.Callees().Entries) != 1 || p.Callees().Entries[0].Session != 1 {
		t.Error("the procedure is missing or has other callees, want only session 1")
	}
}
