package programs

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// excluding returns a scenario in which a back end publishes with exclude_tenant set to value, and the user ann of the
// tenant acme subscribes.
func excluding(value any) scenario {
	s := tenantScenario()
	s.release = "0.8.0"
	s.mixed = false
	s.play = func(w *world) string {
		events := w.subscribeWithHello(w.replica.Address, map[string]any{"authid": "ann", "authmethods": []string{"ticket"}})
		backend := w.join("backend")
		err := backend.Publish(w.ctx, "com.orders", "order", client.Options{"exclude_tenant": value, "acknowledge": true})
		must(w.t, backend.Publish(w.ctx, "com.orders", "end"))
		return fmt.Sprintf("refused %t, got %s", err != nil, events())
	}
	return s
}

func TestAccessTenantExcludedWithoutAList(t *testing.T) {
	s := excluding("acme")
	s.outcome = "refused true, got []"
	s.wrongOutcome = "refused false, got [order]"
	compare(t, s)
}

func TestAccessNoTenantExcluded(t *testing.T) {
	s := excluding(nil)
	s.outcome = "refused false, got [order]"
	compare(t, s)
}

// retainedOn returns the retained events that a new anonymous subscriber gets.
func (w *world) retainedOn(topic string) string {
	events := make(chan any, 10)
	subscriber := w.join("subscriber")
	_, err := subscriber.Subscribe(w.ctx, topic, func(e *client.Event) { events <- e.Args()[0] }, client.Options{"get_retained": true})
	must(w.t, err)
	must(w.t, subscriber.Publish(w.ctx, topic, "end", client.Options{"exclude_me": false}))
	var got []any
	for w.await(func() bool { return len(events) > 0 }) {
		event := <-events
		if event == "end" {
			break
		}
		got = append(got, event)
	}
	return fmt.Sprint(got)
}

// stateBeside returns a scenario function that retains one public event, one for the subscriber's role, and then the given
// number for another role. That function returns the retained events that the subscriber gets.
func stateBeside(others int) func(*world) string {
	return func(w *world) string {
		backend := w.join("backend")
		retain := func(text string, roles any) {
			must(w.t, backend.Publish(w.ctx, "com.state", text, client.Options{"retain": true, "acknowledge": true, "eligible_authrole": roles}))
		}
		retain("public", nil)
		retain("own", []string{"all"})
		for range others {
			retain("foreign", []string{"other"})
		}
		return w.retainedOn("com.state")
	}
}

func TestAccessRetainedStateBesideABusyAudience(t *testing.T) {
	compare(t, scenario{release: "0.8.0", outcome: "[own]", wrongOutcome: "[public]", play: stateBeside(300)})
}

func TestAccessRetainedStateBesideAQuietAudience(t *testing.T) {
	compare(t, scenario{release: "0.8.0", outcome: "[own]", play: stateBeside(2)})
}

// fillRealm returns a scenario function that exceeds the realm's limit of retained events by one, with a configuration, the
// testaments of some gateways, and readings. Its outcome shows whether the configuration and the first testament are still
// retained.
func fillRealm(gateways int) func(*world) string {
	const limit, perGateway = 10_000, 100
	return func(w *world) string {
		backend := w.join("backend")
		retain := client.Options{"retain": true, "acknowledge": true}
		must(w.t, backend.Publish(w.ctx, "com.configuration", "v1", retain))
		var departed atomic.Int32
		_, err := backend.Subscribe(w.ctx, "com.device.", func(*client.Event) { departed.Add(1) }, client.Options{"match": "prefix"})
		must(w.t, err)
		for g := range gateways {
			gateway := w.join(fmt.Sprint("gateway", g))
			for i := range perGateway {
				_, err := gateway.Call(w.ctx, "wamp.session.add_testament", fmt.Sprint("com.device.", g*perGateway+i), []any{"offline"}, map[string]any{}, map[string]any{"retain": true})
				must(w.t, err)
			}
			gateway.Close()
			w.await(func() bool { return int(departed.Load()) == (g+1)*perGateway })
		}
		for i := range limit - gateways*perGateway {
			must(w.t, backend.Publish(w.ctx, fmt.Sprint("com.reading.", i), i, retain))
		}
		return w.retainedOn("com.configuration") + w.retainedOn("com.device.0")
	}
}

func TestAccessRealmFullOfTestaments(t *testing.T) {
	compare(t, scenario{release: "0.8.0", long: true, outcome: "[v1][]", wrongOutcome: "[][offline]", play: fillRealm(51)})
}

func TestAccessFullRealmWithFewTestaments(t *testing.T) {
	compare(t, scenario{release: "0.8.0", long: true, outcome: "[][offline]", play: fillRealm(1)})
}

// killDuringLogin returns a scenario in which a user's sessions are killed during each call of the authenticator. The cookie is valid
// for the first validFor calls.
func killDuringLogin(validFor int32) scenario {
	return scenario{release: "0.8.0", realm: "authenticators: [{methods: [ticket], procedure: com.login, cookie: id}]", play: func(w *world) string {
		var calls atomic.Int32
		site := w.join("site")
		_, err := w.join("authenticator").Register(w.ctx, "com.login", answers(func(*client.Invocation) (any, error) {
			_, err := site.Call(w.ctx, "wamp.session.kill_by_authid", "ann")
			return map[string]any{"allow": calls.Add(1) <= validFor, "role": "all", "authid": "ann"}, err
		}))
		must(w.t, err)
		dialer := transport.Dialer{Header: http.Header{"Cookie": {"id=of-ann"}}}
		conn, err := dialer.Dial(w.ctx, w.url(), wamp.JSON)
		must(w.t, err)
		context.AfterFunc(w.ctx, conn.Abort)
		details := wamp.MustDict(wamp.JSON, map[string]any{"roles": map[string]any{"subscriber": map[string]any{}}})
		must(w.t, conn.Send(&wamp.Message{Type: wamp.Hello, URI: "realm1", Dict: details}))
		answer, err := conn.ReadMessage()
		must(w.t, err)
		return map[string]string{"[2,": "WELCOME", "[3,": "ABORT"}[string(answer[:3])]
	}}
}

func TestAccessLogoutDuringALogin(t *testing.T) {
	s := killDuringLogin(1)
	s.outcome = "ABORT"
	s.wrongOutcome = "WELCOME"
	compare(t, s)
}

func TestAccessOneSessionForEachUser(t *testing.T) {
	s := killDuringLogin(100)
	s.outcome = "WELCOME"
	compare(t, s)
}
