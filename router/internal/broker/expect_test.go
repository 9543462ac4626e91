package broker

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// PrepareSubscribe lets the cluster confirm a subscription while the session's earlier messages still wait. The client gets nothing
// for the subscription until its SUBSCRIBE is handled.
func TestExpectedSubscription(t *testing.T) {
	for _, c := range []struct {
		name                string
		retained, confirmed bool // confirmed means that the cluster confirms before SUBSCRIBE is handled
		want                []string
	}{
		{"confirmed before SUBSCRIBE is handled", false, true, []string{"early", "late"}},
		{"confirmed after SUBSCRIBE is handled", false, false, []string{"early", "late"}},
		{"a retained event is delivered once", true, true, []string{"early", "late"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &realm{hold: true}
			b := newBroker(r)
			subscriber, publisher := join(t, b, wamp.JSON), join(t, b, wamp.CBOR)
			m := &wamp.Message{Type: wamp.Subscribe, Request: 9, URI: topicURI, Dict: wamp.MustDict(wamp.JSON, map[string]any{"get_retained": c.retained})}
			subscriber.PrepareSubscribe(m)
			subscriber.PrepareSubscribe(m)
			if len(r.subscribed) != 1 {
				t.Fatalf("the cluster was asked for %v, want one subscription", r.subscribed)
			}
			if c.confirmed {
				r.confirm()
			}
			subscriber.publish(topicURI, map[string]any{"exclude_me": false}, "its own, before SUBSCRIBE")
			publisher.publish(topicURI, map[string]any{"retain": c.retained}, "early")
			if sent := subscriber.conn.Sent(); len(sent) > 0 {
				t.Fatalf("sent %v before SUBSCRIBE was handled, want nothing", types(sent))
			}
			subscriber.Subscribe(m)
			r.confirm()
			publisher.publish(topicURI, nil, "late")
			sent := subscriber.conn.Sent()
			if len(sent) == 0 || sent[0].Type != wamp.Subscribed || sent[0].Request != 9 {
				t.Fatalf("sent %v, want SUBSCRIBED for request 9 first", types(sent))
			}
			if got := firstArguments(sent[1:]); !slices.Equal(got, c.want) {
				t.Errorf("events %q, want %q", got, c.want)
			}
		})
	}
}

func firstArguments(events []*wamptest.Message) (all []string) {
	for _, m := range events {
		text, _ := m.Args[0].(string)
		all = append(all, text)
	}
	return all
}

func TestExpectedSubscriptionIsRefused(t *testing.T) {
	r := &realm{}
	b := newBroker(r)
	c := join(t, b, wamp.JSON)
	m := &wamp.Message{Type: wamp.Subscribe, Request: 9, URI: topicURI}
	c.PrepareSubscribe(m)
	c.session.Access.Store(auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{Roles: []v1alpha1.Role{
		role("all", allow(v1alpha1.PatternPrefix, "", v1alpha1.ActionPublish)),
	}}}))
	c.Subscribe(m)
	if sent := c.conn.Sent(); len(sent) != 1 || sent[0].URI != wamp.ErrNotAuthorized {
		t.Errorf("sent %v, want the error not_authorized", types(sent))
	}
	if len(r.unsubscribed) != 1 || b.Topics() != 0 {
		t.Errorf("subscribed %v and unsubscribed %v in the cluster, with %d topics left, want one unsubscription and no topics",
			r.subscribed, r.unsubscribed, b.Topics())
	}
	c.PrepareSubscribe(m)
	if len(r.subscribed) != 1 {
		t.Error("PrepareSubscribe passed a forbidden subscription to the cluster")
	}
}

func TestRetainedEventDoesNotOvertakeEarlyEvents(t *testing.T) {
	for _, published := range [][]string{{"new"}, {"old", "new"}} {
		b := newBroker(&realm{})
		subscriber := join(t, b, wamp.JSON)
		publisher := join(t, b, wamp.JSON)
		m := &wamp.Message{Type: wamp.Subscribe, Request: 1, URI: topicURI, Dict: wamp.MustDict(wamp.JSON, map[string]any{"get_retained": true})}
		subscriber.PrepareSubscribe(m)
		for _, state := range published {
			publisher.publish(topicURI, retain, state)
		}
		subscriber.Subscribe(m)
		events := subscriber.conn.Sent()[1:]
		if got := firstArguments(events); !slices.Equal(got, published) {
			t.Fatalf("events %q, want %q", got, published)
		}
		if wamptest.Details(events[len(events)-1])["retained"] == nil {
			t.Error("the last event is not marked as retained")
		}
	}
}
