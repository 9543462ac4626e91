package calls_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// partlyAuthorized has a realm in which a dynamic authorizer decides on all URIs but those below "free.".
var partlyAuthorized = routertest.Config{Documents: `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  anonymous: {role: user}
  roles:
  - name: user
    authorizer: {procedure: back.authorize, realm: back}
    permissions:
    - {uri: free., match: prefix, allow: [call, register, publish, subscribe]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: back}
spec:
  clusterRef: {name: test}
  realm: back
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: back.authorize, allow: [register]}]}]
`}

func trueAfter(d time.Duration) func(*wamptest.Message) any {
	return func(*wamptest.Message) any {
		time.Sleep(d)
		return true
	}
}

func provideAuthorizer(t *testing.T, c *routertest.Cluster, answer func(*wamptest.Message) any) {
	t.Helper()
	back, err := wamptest.Enter(t, c.Dial(0, wamp.JSON), wamptest.Hello("back", wamp.JSON), nil)
	if err != nil {
		t.Fatal(err)
	}
	suite.Provide(t, back, "back.authorize", answer)
}

func subscribeInto(t *testing.T, subscriber *wamptest.Client, topic string) <-chan *wamptest.Message {
	t.Helper()
	events := make(chan *wamptest.Message, 1000)
	if _, err := subscriber.Subscribe(topic, func(m *wamptest.Message) { events <- m }); err != nil {
		t.Fatal(err)
	}
	return events
}

// endsIn checks that a call ends with errorURI, or with a result if that is empty. It also checks the virtual time until the answer,
// rounded to 100 ms.
func endsIn(t *testing.T, caller *wamptest.Client, answer <-chan *wamptest.Message, errorURI string, after time.Duration) {
	t.Helper()
	began := time.Now()
	_, err := caller.Await(answer)
	if took := time.Since(began).Round(100 * time.Millisecond); wamptest.URI(err) != errorURI || took != after {
		t.Errorf("error %v after %v, want %q after %v", err, took, errorURI, after)
	}
}

func TestAnswersPassARequestThatWaitsForTheAuthorizer(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, partlyAuthorized, func(t *testing.T, c *routertest.Cluster) {
		user, other := c.Join(1), c.Join(2)
		provideAuthorizer(t, c, trueAfter(2*time.Second))
		suite.Provide(t, user, "free.echo", trueAfter(0))
		suite.Provide(t, other, "free.slow", trueAfter(time.Minute))
		running, runningAnswer := user.StartOptions("free.slow", nil, nil)
		waiting, waitingAnswer := user.StartOptions("asked.canceled", nil, nil)
		_, expiring := user.StartOptions("asked.expiring", map[string]any{"timeout": 500}, nil)
		decided := user.StartCall("asked.absent")
		_, behind := user.StartOptions("free.slow", map[string]any{"timeout": 3000}, nil)

		endsIn(t, other, other.StartCall("free.echo"), "", 0)
		user.Cancel(running, nil)
		endsIn(t, user, runningAnswer, wamp.ErrCanceled, 0)
		user.Cancel(waiting, nil)
		endsIn(t, user, waitingAnswer, wamp.ErrCanceled, 0)
		endsIn(t, user, expiring, wamp.ErrTimeout, 500*time.Millisecond)
		endsIn(t, user, decided, wamp.ErrNoSuchProcedure, 1500*time.Millisecond)
		endsIn(t, user, behind, wamp.ErrTimeout, time.Second) // the wait behind the earlier request counts toward the timeout
	})
}

func TestAnswersPassARequestThatWaitsForAChange(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		user, other := c.Join(0), c.Join(0)
		suite.Provide(t, user, "a.echo", trueAfter(0))
		c.Pause(2)
		time.AfterFunc(400*time.Millisecond, func() { c.Resume(2) })
		user.Start(&wamp.Message{Type: wamp.Subscribe, URI: "a.topic"})
		behind := user.StartCall("a.echo", strings.Repeat("x", 2<<20))
		endsIn(t, other, other.StartCall("a.echo"), "", 0)
		endsIn(t, user, behind, "", 400*time.Millisecond)
	})
}

func TestTimeoutStartsAfterTheEarlierSubscriptions(t *testing.T) {
	t.Parallel()
	cfg := partlyAuthorized
	cfg.Replicas = 3
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		user, callee := c.Join(0), c.Join(0)
		provideAuthorizer(t, c, trueAfter(2*time.Second))
		suite.Provide(t, callee, "free.echo", trueAfter(0))
		suite.Provide(t, callee, "free.slow", trueAfter(time.Minute))
		callAfterSubscribing := func(topic string, subscribedAfter time.Duration) {
			t.Helper()
			short := map[string]any{"timeout": 200}
			user.Start(&wamp.Message{Type: wamp.Subscribe, URI: topic})
			_, answered := user.StartOptions("free.echo", short, nil)
			_, slow := user.StartOptions("free.slow", short, nil)
			endsIn(t, user, answered, "", subscribedAfter)
			endsIn(t, user, slow, wamp.ErrTimeout, 200*time.Millisecond)
		}
		callAfterSubscribing("asked.topic", 2*time.Second)
		c.Pause(2)
		time.AfterFunc(400*time.Millisecond, func() { c.Resume(2) })
		callAfterSubscribing("free.topic", 400*time.Millisecond)
	})
}

// The router asks the authorizer about several requests of a session at once, and still handles them in order. The burst is several
// times the size of the session's inbox, and the authorizer answers out of order.
func TestAuthorizerIsAskedAheadAndOrderIsKept(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, partlyAuthorized, func(t *testing.T, c *routertest.Cluster) {
		var asked atomic.Int64
		provideAuthorizer(t, c, func(m *wamptest.Message) any {
			return trueAfter(time.Duration(50-asked.Add(1)%7) * time.Millisecond)(m)
		})
		user, events := c.Join(1), subscribeInto(t, c.Join(2), "asked.topic")
		began := time.Now()
		for i := range 300 {
			_ = user.Tell("asked.topic", i, strings.Repeat("x", 20_000))
		}
		for i := range 300 {
			if got := wamptest.Receive(t, events).Args[0]; fmt.Sprint(got) != fmt.Sprint(i) {
				t.Fatalf("got event %v, want %d", got, i)
			}
		}
		if took := time.Since(began); took > time.Second || asked.Load() != 301 {
			t.Errorf("the authorizer got %d requests in %v, want 301 within a second", asked.Load(), took)
		}
	})
}

func TestBurstUsesTheCachedAnswerToItsFirstRequest(t *testing.T) {
	t.Parallel()
	routertest.Run(t, partlyAuthorized, func(t *testing.T, c *routertest.Cluster) {
		var asked atomic.Int64
		provideAuthorizer(t, c, func(*wamptest.Message) any { return map[string]any{"allow": asked.Add(1) > 0, "cache": true} })
		user := c.Join(0)
		for range 100 {
			_ = user.Tell("asked.topic")
		}
		if _, err := user.Publish("asked.topic", nil); err != nil || asked.Load() != 1 {
			t.Errorf("the authorizer got %d requests and Publish returned %v, want 1 request and no error", asked.Load(), err)
		}
	})
}

func TestPiecesWaitForTheAuthorizer(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, partlyAuthorized, func(t *testing.T, c *routertest.Cluster) {
		provideAuthorizer(t, c, trueAfter(time.Second))
		user, store := c.Join(1), c.Join(2)
		var pieces []any
		if _, err := store.Register("asked.upload", nil, func(m *wamptest.Message) {
			if pieces = append(pieces, m.Args[0]); wamptest.Details(m)["progress"] != true {
				store.Yield(m, pieces...)
			}
		}); err != nil {
			t.Fatal(err)
		}
		id, answer := user.StartOptions("asked.upload", map[string]any{"progress": true}, nil, "a")
		for _, piece := range []string{"b", "c", "d", "e"} {
			user.More(id, "asked.upload", piece == "e", piece, strings.Repeat("x", 400_000))
		}
		if got, err := user.Await(answer); err != nil || fmt.Sprint(got.Args) != "[a b c d e]" {
			t.Errorf("the progressive call returned %v, %v, want [a b c d e]", got, err)
		}
	})
}

// A deadlocked session has its newest calls refused. The authorizer waits for a YIELD of that session, which is stuck behind more
// calls than the session's inbox holds.
func TestDeadlockedInboxRefusesTheNewestCalls(t *testing.T) {
	t.Parallel()
	routertest.Run(t, partlyAuthorized, func(t *testing.T, c *routertest.Cluster) {
		user, other := c.Join(0), c.Join(0)
		suite.Provide(t, user, "free.rights", trueAfter(0))
		provideAuthorizer(t, c, func(*wamptest.Message) any {
			_, err := other.Call("free.rights")
			return err == nil
		})
		var answers []<-chan *wamptest.Message
		for range 5 {
			answers = append(answers, user.StartCall("asked.absent", strings.Repeat("x", 300_000)))
		}
		for i, answer := range answers {
			want := wamp.ErrNoSuchProcedure
			if i >= 3 {
				want = wamp.ErrUnavailable
			}
			if _, err := user.Await(answer); wamptest.URI(err) != want {
				t.Errorf("call %d: got error %v, want %s", i, err, want)
			}
		}
	})
}

func TestEndOfASessionPassesItsWaitingRequests(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*wamptest.Client){
		"GOODBYE": func(c *wamptest.Client) { _ = c.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal}) },
		"closed":  (*wamptest.Client).Kill,
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Everywhere(t, partlyAuthorized, func(t *testing.T, c *routertest.Cluster) {
				provideAuthorizer(t, c, trueAfter(2*time.Second))
				ofAuthorizer := c.Metrics().Sum("client_memory_bytes")
				user, other := c.Join(1), c.Join(2)
				events := subscribeInto(t, other, "asked.topic")
				suite.Provide(t, user, "free.slow", trueAfter(time.Minute))
				open := other.StartCall("free.slow")
				user.StartCall("asked.absent")
				_ = user.Tell("asked.topic", "last words")
				time.Sleep(100 * time.Millisecond)
				leave(user)
				endsIn(t, other, open, wamp.ErrCanceled, 100*time.Millisecond)
				wamptest.Receive(t, events)
				other.Kill()
				c.Eventually("only the authorizer is left", func() bool {
					m := c.Metrics()
					return m.Sum("sessions") == 1 && m.Sum("client_memory_bytes") == ofAuthorizer
				})
			})
		})
	}
}

func TestMessagesArriveBetweenJoinAndLeave(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		service, seen := c.Join(0), make(chan string, 10)
		want := []string{"wamp.session.on_join", "a.first", "a.last", "wamp.session.on_leave"}
		for _, uri := range want {
			if _, err := service.Subscribe(uri, func(*wamptest.Message) { seen <- uri }); err != nil {
				t.Fatal(err)
			}
		}
		c.Net.SetDelay(0, 20*time.Millisecond) // With random delays, messages on one link often overtake those on another.
		for range 30 {
			conn := c.Dial(1, wamp.JSON)
			for _, m := range []*wamp.Message{
				wamptest.Hello(routertest.Realm, wamp.JSON), {Type: wamp.Publish, Request: 1, URI: "a.first"},
				{Type: wamp.Publish, Request: 2, URI: "a.last"}, {Type: wamp.Goodbye, URI: wamp.CloseNormal},
			} {
				_ = conn.Send(m)
			}
			c.Eventually("all events arrive", func() bool { return len(seen) == len(want) })
			if got := []string{<-seen, <-seen, <-seen, <-seen}; !slices.Equal(got, want) {
				t.Fatalf("the events arrived as %v, want %v", got, want)
			}
		}
	})
}

// wamp.session.on_leave does not overtake the last event of the leaving session. The router buffers that event until it sends
// SUBSCRIBED, which waits for a paused replica here.
func TestOnLeaveStaysBehindEventsThatWaitForSubscribed(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		service, seen := c.Join(0), make(chan string, 10)
		if _, err := service.Subscribe("wamp.session.on_leave", func(*wamptest.Message) { seen <- "on_leave" }); err != nil {
			t.Fatal(err)
		}
		for replica := range 2 {
			leaver, topic := c.Join(replica), fmt.Sprint("a.last", replica)
			c.Settle()
			c.Pause(2)
			time.AfterFunc(300*time.Millisecond, func() { c.Resume(2) })
			go func() { _, _ = service.Subscribe(topic, func(*wamptest.Message) { seen <- "event" }) }()
			time.Sleep(50 * time.Millisecond)
			_ = leaver.Tell(topic)
			_ = leaver.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
			c.Eventually("both events arrive", func() bool { return len(seen) == 2 })
			if first, second := <-seen, <-seen; first != "event" {
				t.Errorf("from replica %d: %s arrived before %s", replica, first, second)
			}
		}
	})
}

func TestCalleeEnforcesWhatIsLeftOfTheTimeout(t *testing.T) {
	t.Parallel()
	cfg := partlyAuthorized
	cfg.Documents += routertest.Procedure("a.work", "invoke: first, idempotent: true")
	routertest.Everywhere(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		provideAuthorizer(t, c, trueAfter(time.Second))
		callees, box := []*wamptest.Client{c.Join(1), c.Join(2)}, suite.NewInbox()
		for _, callee := range callees {
			if _, err := callee.Register("a.work", map[string]any{"invoke": "first", "forward_timeout": true}, box.Put); err != nil {
				t.Fatal(err)
			}
		}
		c.Join(0).StartOptions("a.work", map[string]any{"timeout": 5000}, nil)
		for i, after := range []string{"the authorizer", "the loss of a callee"} {
			want := int64(4000 - 1000*i)
			if got := wamptest.Details(box.Next(t))["timeout"].(int64); got > want || got < want-100 {
				t.Errorf("after %s the timeout is %d, want %d", after, got, want)
			}
			time.Sleep(time.Second)
			callees[i].Kill()
		}
	})
}
