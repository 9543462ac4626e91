package meta

import (
	"context"
	"testing"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// noSessions is a replica without sessions. It records the session ids that are looked up.
type noSessions struct{ asked []wamp.ID }

func (n *noSessions) Session(id wamp.ID) (*session.Session, *dealer.Client, *broker.Client, bool) {
	n.asked = append(n.asked, id)
	return nil, nil, nil, false
}

func (*noSessions) IsMoving(string, wamp.ID) bool { return false }

func (*noSessions) AwaitOlderTestaments(context.Context, string, *broker.Announcement) {}

// A command for a session that has just left is harmless, and so is an undecodable one from a replica of another version.
func TestOrdersForNobody(t *testing.T) {
	peers := &noSessions{}
	m := New(Config{Broker: broker.New(broker.Config{Name: "realm1"}), Sessions: peers})
	o := command{Do: doRevoke, URI: "com.example.", Match: wamp.Prefix, Reason: "com.example.x", Message: "y"}
	if got := decodeCommand(o.encode()); got != o {
		t.Errorf("the command %+v is decoded as %+v", o, got)
	}
	m.Message(7, o.encode())
	m.Message(8, []byte("nonsense"))
	if len(peers.asked) != 2 {
		t.Errorf("the sessions %v were looked up, want 7 and 8", peers.asked)
	}
}

func TestSessionsOfOtherVersionsHaveDetails(t *testing.T) {
	for _, raw := range [][]byte{nil, []byte("nonsense"), wamp.MustDict(wamp.CBOR, map[string]any{"session": 7, "authid": "a", "authrole": "r"}).Raw} {
		d := details(&registry.SessionInfo{Session: 7, AuthID: "a", AuthRole: "r", Details: string(raw)})
		if len(d) != 3 || d["authid"] != "a" || d["authrole"] != "r" {
			t.Errorf("details %v, want only session, authid a and authrole r", d)
		}
	}
}

// Each kind of meta event has a topic, and the number of arguments that the WAMP specification defines.
func TestEveryChangeIsTold(t *testing.T) {
	info := &registry.SessionInfo{Session: 7, AuthID: "a", AuthRole: "r"}
	for kind := control.SessionJoined; kind < control.TestamentDue; kind++ {
		e := &control.MetaEvent{Kind: kind, Session: 7, Info: info, ID: 9, URI: "com.example"}
		want := map[control.MetaKind]int{control.SessionJoined: 1, control.SessionLeft: 3}[kind]
		if want == 0 {
			want = 2
		}
		if args := New(Config{}).eventArguments(e); topics[kind] == "" || len(args) != want {
			t.Errorf("kind %d has the topic %q and the arguments %v, want a topic and %d arguments", kind, topics[kind], args, want)
		}
	}
}

// Meta procedures answer every call, whatever its arguments are.
func FuzzArguments(f *testing.F) {
	for name := range procedures {
		f.Add(name, []byte(`[1,{"match":"prefix"},"x"]`), []byte(`{"reason":"com.x","limit":5}`))
	}
	m := New(Config{Broker: broker.New(broker.Config{Name: "realm1"}), Sessions: &noSessions{}, Realm: empty{}})
	f.Fuzz(func(t *testing.T, procedure string, args, kwargs []byte) {
		f := procedures[procedure]
		p := wamp.Payload{Format: wamp.JSON, Args: args, Kwargs: kwargs}
		if _, _, err := p.Decode(); f == nil || err != nil || procedure == "wamp.session.add_testament" || procedure == "wamp.session.flush_testaments" {
			return
		}
		r, err := f(m, newArguments(&session.Session{ID: 1}, procedure, p))
		if err != nil {
			if _, ok := err.(*registry.Error); !ok {
				t.Fatalf("the error has the type %T, want *registry.Error: %v", err, err)
			}
			return
		}
		for _, format := range wamp.Formats {
			if _, err := wamp.NewPayload(format, r.args, r.kwargs); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// empty is a realm without sessions, registrations or subscriptions.
type empty struct{}

func (empty) Refresh(context.Context)                             {}
func (empty) WatchRouterOf(wamp.ID) func() bool                   { return func() bool { return true } }
func (empty) ConfirmChanges(context.Context, wamp.ID)             {}
func (empty) Session(wamp.ID) (registry.SessionInfo, bool)        { return registry.SessionInfo{}, false }
func (empty) Sessions(func(registry.SessionInfo) bool)            {}
func (empty) SessionsOf(string, func(*registry.SessionInfo) bool) {}
func (empty) SessionsByRole() map[string]int                      { return nil }
func (empty) IsSubscriber(wamp.ID) bool                           { return false }
func (empty) SendToSession(wamp.ID, []byte) bool                  { return false }
func (empty) Procedures(func(registry.ProcedureInfo) bool)        {}
func (empty) MatchSubscriptions(string) []wamp.ID                 { return nil }
func (empty) Subscriptions(func(registry.SubscriptionInfo) bool)  {}

func (empty) Procedure(wamp.Match, string) (registry.ProcedureInfo, bool) {
	return registry.ProcedureInfo{}, false
}
func (empty) Registration(wamp.ID) (registry.ProcedureInfo, bool) {
	return registry.ProcedureInfo{}, false
}
func (empty) BestMatch(string) (registry.ProcedureInfo, bool) { return registry.ProcedureInfo{}, false }
func (empty) SubscriptionOf(wamp.Match, string) (registry.SubscriptionInfo, bool) {
	return registry.SubscriptionInfo{}, false
}
func (empty) Subscription(wamp.ID) (registry.SubscriptionInfo, bool) {
	return registry.SubscriptionInfo{}, false
}

func (empty) ProcedureID(match wamp.Match, uri string) wamp.ID {
	return namehash.RegistrationID("realm1", match, uri)
}
func (empty) FindPublicID(public wamp.ID) (wamp.ID, bool)                                  { return public, true }
func (empty) Activation(wamp.ID) (p registry.ProcedureInfo, a control.Activation, ok bool) { return }
func (empty) ServiceOf(wamp.Match, string) string                                          { return "" }
func (empty) Services() []string                                                           { return nil }
func (empty) Followers(string) []registry.ProcedureInfo                                    { return nil }
func (empty) Lease(election.LeaseRequest, func(election.LeaseResult))                      {}
func (empty) ReleaseLease(registry.ProcedureKey, wamp.ID, bool)                            {}
func (empty) KeepState(election.StateRequest)                                              {}
func (empty) ReportState(election.StateReport)                                             {}
func (empty) Leave(wamp.ID, func(bool))                                                    {}
func (empty) StartSwitchover(control.Switchover, func(election.SwitchoverResult)) func()   { return nil }
func (empty) Addressees(string) ([]wampext.Addressee, error)                               { return nil, nil }
