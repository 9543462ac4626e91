package control

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

func FuzzControlMessage(f *testing.F) {
	for _, m := range []Message{
		&Greet{Have: 1, State: Ready, Linked: []member.ID{"a.1"}, Owned: []ownership{{Slot: 7, Epoch: 2}}},
		&RecordsChange{From: 1, To: 2, Add: []registry.Record{{Key: registry.RecordKey{Realm: "realm1", URI: "a.b", Session: 3}, Stamp: 4, Invoke: registry.First}}},
		&WholeList{Version: 3}, &ListInvitation{Address: "10.0.0.1:7946", Inbox: 1}, &PushedList{Parts: 2},
		&slotClaim{ClaimNumber: 1, Epoch: 2, Slots: registry.SlotSet{1, 2}},
		&slotClaimReply{ClaimNumber: 1, RotationPositions: []rotationRecord{{Epoch: 2}, {Procedure: procedureRef{name: registry.ProcedureKey{Realm: "r", URI: "u"}}}}},
		&registerRequest{RequestNumber: 1, Key: registry.RecordKey{Realm: "realm1", URI: "a.b", Session: 3}}, &registrationGrant{RequestNumber: 1, Stamp: 2},
	} {
		b, err := Append(nil, m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := Parse(b)
		if err != nil {
			return
		}
		if _, err := Append(nil, m); err != nil {
			t.Fatalf("%x was read as %+v, which cannot be written: %v", b, m, err)
		}
	})
}
