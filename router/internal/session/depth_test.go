package session_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// recordingRouter is a fakeRouter that records the messages that its sessions pass on for handling.
type recordingRouter struct {
	*fakeRouter
	got []string
}

func (k *recordingRouter) Join(s *session.Session, hello session.Hello) (session.Handler, *session.Refusal) {
	_, refusal := k.fakeRouter.Join(s, hello)
	return k, refusal
}

func (k *recordingRouter) Handle(m *wamp.Message) {
	k.got = append(k.got, fmt.Sprintf("%s %d %s", m.Type, m.Request, m.URI))
}

func (k *recordingRouter) PublishRefused(topic, _ string) {
	k.got = append(k.got, "unpublished "+topic)
}

// A message with too deeply nested arguments is refused in the way that suits its type. The session stays open.
func TestTooDeepArgumentsEndNoSession(t *testing.T) {
	deep := strings.Repeat("[", 5000) + strings.Repeat("]", 5000)
	conn := wamptest.NewConn(wamp.JSON)
	conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON))
	for _, frame := range []string{
		`[48,1,{},"com.a",[DEEP]]`, `[16,2,{"acknowledge":true},"com.b",[],{"x":DEEP}]`, `[16,3,{},"com.c",[NaN,DEEP]]`,
		`[70,4,{},[DEEP]]`, `[8,68,5,{},"com.d",[DEEP]]`, `[48,6,{"progress":true},"com.e"]`, `[48,6,{},"com.e",[DEEP]]`, `[48,7,{},"com.f"]`,
	} {
		conn.Feed([]byte(strings.ReplaceAll(frame, "DEEP", deep)))
	}
	conn.Hangup()
	k := &recordingRouter{fakeRouter: newFakeRouter()}
	session.New(t.Context(), session.Config{Agent: "test"}, conn).Run(k)
	want := []string{"unpublished com.c", "ERROR 4 " + wamp.ErrInvalidArgument, "ERROR 5 com.d", "CALL 6 com.e", "CANCEL 6 ", "CALL 7 com.f"}
	if !slices.Equal(k.got, want) {
		t.Errorf("handled %q, want %q", k.got, want)
	}
	var refused []string
	for _, m := range conn.Sent()[1:] {
		refused = append(refused, fmt.Sprintf("%s of %s %d %s", m.Type, m.Of, m.Request, m.URI))
	}
	if want := []string{"ERROR of CALL 1 " + wamp.ErrInvalidArgument, "ERROR of PUBLISH 2 " + wamp.ErrInvalidArgument}; !slices.Equal(refused, want) {
		t.Errorf("refused %q, want %q", refused, want)
	}
}

func TestTooDeepProgressiveResultInterruptsTheCallee(t *testing.T) {
	deep := strings.Repeat("[", 200) + strings.Repeat("]", 200)
	for canceling, want := range map[bool][]string{true: {"INTERRUPT 2"}, false: nil} {
		conn := wamptest.NewConn(wamp.JSON)
		conn.Feed(fmt.Appendf(nil, `[1,"realm1",{"roles":{"callee":{"features":{"call_canceling":%t}}}}]`, canceling))
		conn.Feed([]byte(`[70,1,{},` + deep + `]`))
		conn.Feed([]byte(`[70,2,{"progress":true},` + deep + `]`))
		conn.Hangup()
		session.New(t.Context(), session.Config{}, conn).Run(&recordingRouter{fakeRouter: newFakeRouter()})
		var got []string
		for _, m := range conn.Sent()[1:] {
			got = append(got, fmt.Sprintf("%s %d", m.Type, m.Request))
		}
		if !slices.Equal(got, want) {
			t.Errorf("with call_canceling %t the callee got %q, want %q", canceling, got, want)
		}
	}
}
