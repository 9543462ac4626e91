package events_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// addTestaments adds testaments in both scopes. Subscribers must receive them in the order that the WAMP specification defines.
func addTestaments(t *testing.T, c *wamptest.Client) {
	t.Helper()
	for _, x := range []struct{ what, scope string }{{"first", "destroyed"}, {"second", "destroyed"}, {"detached", "detached"}} {
		m, err := c.CallWith("wamp.session.add_testament", []any{suite.Topic, []any{x.what}, map[string]any{"of": uint64(c.ID)}}, map[string]any{"scope": x.scope})
		if err != nil || len(m.Args) != 0 {
			t.Fatalf("add_testament returned %v, %v, want an empty result", m, err)
		}
	}
}

func expectTestaments(t *testing.T, from <-chan *wamptest.Message, of wamp.ID) {
	t.Helper()
	for _, want := range []string{"detached", "first", "second"} {
		if m := receive(t, from); m.Args[0] != want || m.Kwargs["of"] != int64(of) {
			t.Errorf("got %v %v, want %s of %d", m.Args, m.Kwargs, want, of)
		}
	}
}

func TestTestaments(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		heir := suite.Join(t, dev, 0)
		inboxes := []<-chan *wamptest.Message{heir.Listen(suite.Topic, nil), suite.Join(t, dev, 1).Listen(suite.Topic, nil), suite.Join(t, dev, 2).Listen(suite.Topic, nil)}
		for name, end := range map[string]func(*wamptest.Client){
			"goodbye": func(c *wamptest.Client) {
				_ = c.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
				c.End()
			},
			"lost": (*wamptest.Client).Kill,
		} {
			c := suite.Join(t, dev, 1)
			addTestaments(t, c)
			wamptest.Nothing(t, inboxes[0], c, heir)
			end(c)
			for i, inbox := range inboxes {
				t.Logf("%s, subscriber %d", name, i)
				expectTestaments(t, inbox, c.ID)
			}
		}
	})
}

func TestTestamentsAreFlushedByScope(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		got := suite.Join(t, dev, 0).Listen(suite.Topic, nil)
		c := suite.Join(t, dev, 1)
		addTestaments(t, c)
		if _, err := c.CallWith("wamp.session.flush_testaments", nil, nil); err != nil {
			t.Fatal(err)
		}
		c.Kill()
		if m := receive(t, got); m.Args[0] != "detached" {
			t.Errorf("got the testament %v, want %q", m.Args, "detached")
		}
		d := suite.Join(t, dev, 1)
		addTestaments(t, d)
		if _, err := d.CallWith("wamp.session.flush_testaments", nil, map[string]any{"scope": "detached"}); err != nil {
			t.Fatal(err)
		}
		d.Kill()
		for _, want := range []string{"first", "second"} {
			if m := receive(t, got); m.Args[0] != want {
				t.Errorf("got the event %v, want %s", m.Args, want)
			}
		}
	})
}

// A testament is published even if the replica of its session crashes.
func TestTestamentsOfAReplicaThatDies(t *testing.T) {
	t.Parallel()
	replicas := suite.Processes(t, 3)
	c := wamptest.Join(t, replicas[0].Address, "realm1", wamp.MessagePack)
	var inboxes []<-chan *wamptest.Message
	for _, r := range replicas[1:] {
		inboxes = append(inboxes, wamptest.Join(t, r.Address, "realm1", wamp.CBOR).Listen(suite.Topic, nil))
	}
	addTestaments(t, c)
	c.Listen("com.example.others", nil) // once the other replicas know this subscription, they also know the testaments
	if err := replicas[0].Kill(); err != nil {
		t.Fatal(err)
	}
	for _, inbox := range inboxes {
		expectTestaments(t, inbox, c.ID)
	}
}

func TestTestamentArguments(t *testing.T) {
	t.Parallel()
	c := suite.Join(t, suite.Start(t, 1), 0)
	for name, x := range map[string]struct {
		args   []any
		kwargs map[string]any
		want   string
	}{
		"no topic":        {nil, nil, wamp.ErrInvalidArgument},
		"topic":           {[]any{"com..x"}, nil, wamp.ErrInvalidURI},
		"reserved topic":  {[]any{"wamp.x"}, nil, wamp.ErrInvalidURI},
		"args":            {[]any{suite.Topic, "x"}, nil, wamp.ErrInvalidArgument},
		"kwargs":          {[]any{suite.Topic, []any{}, 1}, nil, wamp.ErrInvalidArgument},
		"scope":           {[]any{suite.Topic}, map[string]any{"scope": "dead"}, wamp.ErrInvalidArgument},
		"publish_options": {[]any{suite.Topic}, map[string]any{"publish_options": map[string]any{"exclude": 1}}, wamp.ErrInvalidArgument},
		"too large":       {[]any{suite.Topic, []any{make([]byte, 2<<20)}}, nil, wamp.ErrUnavailable},
	} {
		if _, err := c.CallWith("wamp.session.add_testament", x.args, x.kwargs); wamptest.URI(err) != x.want {
			t.Errorf("%s: got error %v, want %s", name, err, x.want)
		}
	}
	if _, err := c.CallWith("wamp.session.flush_testaments", nil, map[string]any{"scope": 1}); wamptest.URI(err) != wamp.ErrInvalidArgument {
		t.Errorf("flush_testaments with a numeric scope: got error %v, want %v", err, wamp.ErrInvalidArgument)
	}
}
