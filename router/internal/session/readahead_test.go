package session_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// slowConfirmer is a session handler that confirms each subscription 20 ms after it first sees the SUBSCRIBE.
type slowConfirmer struct {
	*fakeRouter
	session *session.Session
	due     map[string]time.Time
	log     []string
	begin   time.Time
}

const confirmationDelay = 20 * time.Millisecond

func (f *slowConfirmer) Join(s *session.Session, hello session.Hello) (session.Handler, *session.Refusal) {
	f.session, f.begin = s, time.Now()
	_, refusal := f.fakeRouter.Join(s, hello)
	return f, refusal
}

func (f *slowConfirmer) PrepareSubscribe(m *wamp.Message) {
	f.due[strings.Clone(m.URI)] = time.Now().Add(confirmationDelay)
}

func (f *slowConfirmer) Handle(m *wamp.Message) {
	if m.Type == wamp.Subscribe {
		due, expected := f.due[m.URI]
		if !expected {
			due = time.Now().Add(confirmationDelay)
		}
		f.session.BeginChange()
		time.AfterFunc(time.Until(due), f.session.EndChange)
		return
	}
	f.session.AwaitChanges()
	f.log = append(f.log, fmt.Sprint(m.Type, " ", m.URI, " ", time.Since(f.begin)))
}

// When SUBSCRIBE and PUBLISH messages alternate, read-ahead lets all subscriptions wait for their confirmation concurrently.
func TestSubscribesAreReadAhead(t *testing.T) {
	long := strings.Repeat("x", 5000)
	for _, c := range []struct {
		name string
		feed []string // the client subscribes and publishes to each URI; with the prefix "+", it only publishes
		want []string
	}{
		{"consecutive subscriptions", []string{"a", "b", "c"}, []string{"PUBLISH a 20ms", "PUBLISH b 20ms", "PUBLISH c 20ms"}},
		{"behind a long message", []string{"a", "+" + long, "b", "c"}, []string{"PUBLISH a 20ms", "PUBLISH " + long + " 20ms", "PUBLISH b 20ms", "PUBLISH c 20ms"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				conn := wamptest.NewConn(wamp.JSON)
				f := &slowConfirmer{fakeRouter: newFakeRouter(), due: map[string]time.Time{}}
				conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON))
				for i, uri := range c.feed {
					uri, only := strings.CutPrefix(uri, "+")
					if !only {
						conn.FeedMessage(&wamp.Message{Type: wamp.Subscribe, Request: wamp.ID(2*i + 1), URI: uri})
					}
					conn.FeedMessage(&wamp.Message{Type: wamp.Publish, Request: wamp.ID(2*i + 2), URI: uri})
				}
				conn.FeedMessage(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
				go func() {
					time.Sleep(3 * time.Second)
					conn.Hangup()
				}()
				session.New(t.Context(), session.Config{}, conn).Run(f)
				if !slices.Equal(f.log, c.want) {
					t.Errorf("handled %.200q, want %.200q", f.log, c.want)
				}
				if sent := conn.Sent(); sent[len(sent)-1].Type != wamp.Goodbye || f.left != 1 {
					t.Errorf("the last message is %v, left %d times, want GOODBYE and once", sent[len(sent)-1].Type, f.left)
				}
			})
		})
	}
}

// A session that is killed while a message waits ends at once, even with unconfirmed changes.
func TestKilledWhileAMessageWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := wamptest.NewConn(wamp.JSON)
		f := &slowConfirmer{fakeRouter: newFakeRouter(), due: map[string]time.Time{"a": time.Now().Add(time.Hour)}}
		conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON))
		conn.FeedMessage(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: "a"})
		conn.FeedMessage(&wamp.Message{Type: wamp.Publish, Request: 2, URI: "a"})
		go func() {
			time.Sleep(10 * time.Millisecond)
			synctest.Wait()
			f.session.Kill(wamp.CloseKilled, "")
			time.Sleep(10 * time.Millisecond)
			synctest.Wait()
			if f.left != 1 {
				t.Errorf("Leave was called %d times within 10ms of Kill, want once", f.left)
			}
			conn.Hangup()
		}()
		session.New(t.Context(), session.Config{}, conn).Run(f)
	})
}
