package session_test

import (
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestNoEventFollowsGoodbye(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, f := wamptest.NewConn(wamp.JSON), &slowConfirmer{fakeRouter: newFakeRouter()}
		conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON))
		go session.New(t.Context(), session.Config{}, conn).Run(f)
		synctest.Wait()
		defer conn.Hangup()
		s, event := f.session, &wamp.Message{Type: wamp.Event, ID: 1, Publication: 1}
		publish := func() {
			var shared session.SharedEvent
			shared.Set(wamp.JSON, event)
			_, _, _ = s.Send(event), s.SendVia(nil, event), s.SendSharedEvent(nil, &shared)
		}
		publish()
		s.Goodbye(wamp.CloseSystemShutdown)
		publish()
		if sent := conn.Sent(); len(sent) != 5 || sent[4].Type != wamp.Goodbye {
			t.Errorf("sent %v, want WELCOME, three events and GOODBYE", sent)
		}
	})
}
