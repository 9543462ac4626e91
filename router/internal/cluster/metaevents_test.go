package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// recordingHost records the meta events, messages and retained events that the node passes to it.
type recordingHost struct {
	silentHost
	mu       sync.Mutex
	news     []string
	messages []string
	kept     []*events.Event
	taken    []string
}

var metaKindNames = [...]string{
	control.SessionJoined: "joined", control.SessionLeft: "left", control.RegistrationCreated: "create", control.RegistrationRegistered: "register",
	control.RegistrationUnregistered: "unregister", control.RegistrationDeleted: "delete", control.SubscriptionCreated: "topic create",
	control.SubscriptionSubscribed: "subscribe", control.SubscriptionUnsubscribed: "unsubscribe", control.SubscriptionDeleted: "topic delete",
	control.TestamentDue: "testament",
}

func (h *recordingHost) Meta(e *control.MetaEvent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.news = append(h.news, strings.TrimSpace(fmt.Sprintf("%s %d %s%s", metaKindNames[e.Kind], e.Session, e.URI, e.Testament)))
}

func (h *recordingHost) Message(_ string, session wamp.ID, m []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.messages = append(h.messages, fmt.Sprintf("%d %s", session, m))
}

func (h *recordingHost) Kept(_ string, yield func(*events.Event) bool) {
	for _, e := range h.kept {
		if !yield(e) {
			return
		}
	}
}

func (h *recordingHost) Keep(_ string, e *events.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.taken = append(h.taken, e.Topic)
}

// wait waits until the given list of the host's records equals want.
func (h *recordingHost) wait(t *testing.T, heard *[]string, want ...string) {
	t.Helper()
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		h.mu.Lock()
		defer h.mu.Unlock()
		if !slices.Equal(*heard, want) {
			return fmt.Errorf("the host recorded %q, want %q", *heard, want)
		}
		return nil
	})
}

// Every replica gets one meta event for each change, in order, wherever the change was made. The loss of a replica causes events for
// its sessions, registrations, subscriptions and testaments.
func TestEveryReplicaIsToldOfChangesInOrder(t *testing.T) {
	t.Parallel()
	hosts := []*recordingHost{{}, {}, {}}
	nodes := startHosted(t, 3, nil, func(i int) Host { return hosts[i] })
	r := nodes[0].Realm("realm1")
	r.Joined(&registry.SessionInfo{Session: 1, AuthID: "ann", AuthRole: "user", Details: "\xa0"})
	if err := register(t, r, "com.a", registry.RoundRobin, 1, &echo{}); err != nil {
		t.Fatal(err)
	}
	subscribed := make(chan struct{})
	r.Subscribe(Subscription{Topic: "com.t", Match: wamp.Prefix, Session: 1}, func(wamp.ID) { close(subscribed) })
	<-subscribed
	if err := register(t, nodes[1].Realm("realm1"), "com.a", registry.RoundRobin, 2, &echo{}); err != nil {
		t.Fatal(err)
	}
	want := []string{"joined 1", "create 1 com.a", "register 1 com.a", "topic create 1 com.t", "subscribe 1 com.t", "register 2 com.a"}
	for _, h := range hosts {
		h.wait(t, &h.news, want...)
	}
	if ids := nodes[2].Realm("realm1").MatchSubscriptions("com.topic"); !slices.Equal(ids, []wamp.ID{namehash.SubscriptionID("realm1", wamp.Prefix, "com.t")}) {
		t.Errorf("MatchSubscriptions(com.topic) = %v, want only the prefix subscription com.t", ids)
	}
	info, ok := nodes[2].Realm("realm1").Session(1)
	if !ok || info.AuthID != "ann" || info.Replica != "r0" {
		t.Errorf("Session(1) at another replica = %+v, %v; want ann at r0", info, ok)
	}
	if !nodes[2].Realm("realm1").SendToSession(1, []byte("leave")) || nodes[2].Realm("realm1").SendToSession(77, nil) {
		t.Error("SendToSession must return true for session 1 and false for the unknown session 77")
	}
	hosts[0].wait(t, &hosts[0].messages, "1 leave")

	r.SetTestament(Testament{Session: 1, Number: 1, Content: []byte("bye")})
	r.SetTestament(Testament{Session: 1, Number: 2, Content: []byte("taken back")})
	r.RemoveTestament(1, 2)
	nodes[1].CloseSession(2)
	want = append(want, "unregister 2 com.a")
	for _, h := range hosts {
		h.wait(t, &h.news, want...)
	}
	nodes[0].shutdown() // Simulate a crash: the peers are not notified.
	want = append(want, "unregister 1 com.a", "delete 1 com.a", "unsubscribe 1 com.t", "topic delete 1 com.t", "testament 1 bye", "left 1")
	for _, h := range hosts[1:] {
		h.wait(t, &h.news, want...)
	}
}

// A replica that joins later knows the existing sessions but gets no meta events for them. It receives the retained events of the
// others.
func TestLateReplicaKnowsAndIsGivenWhatIsKept(t *testing.T) {
	t.Parallel()
	first := &recordingHost{kept: []*events.Event{{Topic: "com.kept", Publication: 1}}}
	n := startHosted(t, 1, nil, func(int) Host { return first })[0]
	n.Realm("realm1").RequestKeptEvents()
	n.Realm("realm1").Joined(&registry.SessionInfo{Session: 1, Details: "\xa0"})
	late := &recordingHost{}
	again, err := Start(Config{
		Cluster: wamptest.Cluster(t), Replica: "late", Logger: testLogger(), Host: late,
		Network: &Network{Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1", Join: []string{n.GossipAddress()}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = again.Close() }()
	again.Realm("realm1").RequestKeptEvents()
	late.wait(t, &late.taken, "com.kept")
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		if _, ok := again.Realm("realm1").Session(1); !ok || !again.Joined() {
			return fmt.Errorf("session 1 is not known, joined %v", again.Joined())
		}
		return nil
	})
	n.Realm("realm1").Joined(&registry.SessionInfo{Session: 2, Details: "\xa0"})
	late.wait(t, &late.news, "joined 2")
}
