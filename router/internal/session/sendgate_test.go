package session_test

import (
	"sync"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestNothingFollowsTheLastMessage(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*session.Session)
		last wamp.MessageType
	}{
		"GOODBYE": {func(s *session.Session) { s.Goodbye(wamp.CloseSystemShutdown) }, wamp.Goodbye},
		"ABORT":   {func(s *session.Session) { s.Abort("a violation") }, wamp.Abort},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				conn := wamptest.NewConn(wamp.JSON)
				s := session.New(t.Context(), session.Config{Agent: "test"}, conn)
				go s.Run(newFakeRouter())
				defer conn.Hangup()
				conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON))
				synctest.Wait()
				answer := func() {
					s.Refuse(wamp.Call, 1, wamp.ErrUnavailable, "no majority")
					_ = s.Send(&wamp.Message{Type: wamp.Published, Request: 2, ID: 1})
					_ = s.SendVia(nil, &wamp.Message{Type: wamp.Result, Request: 3})
				}
				var senders sync.WaitGroup
				for range 20 {
					senders.Go(answer)
				}
				c.end(s)
				answer()
				senders.Wait()
				sent := conn.Sent()
				if last := sent[len(sent)-1]; last.Type != c.last {
					t.Errorf("the last message is %v, want %v", last.Type, c.last)
				}
			})
		})
	}
}
