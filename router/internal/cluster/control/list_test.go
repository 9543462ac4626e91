package control

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// linkedMachine returns a Machine whose link to the member b.1 has just come up.
func linkedMachine() *Machine {
	m := New(registry.NewMember("a.1", "a"), registry.New(), slog.New(slog.DiscardHandler), func(int64) int64 { return 0 })
	m.SetTime(time.Now())
	m.MemberJoined("b.1", "b")
	m.LinkUp("b.1", "b")
	m.Receive("b.1", []Message{&Greet{State: Ready}})
	return m
}

func TestMergingLastsUntilTheListArrives(t *testing.T) {
	m := linkedMachine()
	m.Now = m.Now.Add(time.Hour)
	if !m.Merging() {
		t.Error("Merging = false without the list of a linked member, want true")
	}
	m.LinkDown("b.1")
	if !m.Merging() {
		t.Error("Merging = false right after the link broke, want true")
	}
	m.LinkUp("b.1", "b")
	m.Receive("b.1", []Message{&Greet{State: Ready}, &WholeList{Version: 1}})
	if m.Merging() {
		t.Error("Merging = true after the list has arrived, want false")
	}
}

func TestMergingEndsWhenTheMemberIsGone(t *testing.T) {
	m := linkedMachine()
	m.LinkDown("b.1")
	m.Now = m.Now.Add(goneAfterWithTwoRouters)
	m.Tick()
	if m.Merging() {
		t.Error("Merging = true although the member is gone, want false")
	}
}

// The copy has the gossiped version, but the answer to Greet that says so was lost.
func TestGossipRepairsALostConfirmationOfTheCopy(t *testing.T) {
	m := linkedMachine()
	m.Peer("b.1").Version = 7
	m.CheckVersion("b.1", 7)
	m.Receive("b.1", []Message{&probeReply{Probe: m.lastProbe}})
	if !slices.ContainsFunc(m.Out.Messages, func(e Envelope) bool { return e.Message.kind() == kindWholeListRequest }) {
		t.Error("the Machine has not requested the whole list")
	}
}
