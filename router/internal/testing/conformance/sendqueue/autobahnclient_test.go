package sendqueue_test

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func autobahnClient(authextra map[string]any) clientKind {
	roles := wamptest.Roles()
	roles["publisher"] = map[string]any{"features": map[string]any{"payload_encryption_cryptobox": true}}
	return clientKind{format: wamp.JSON, scheme: "ws", hello: map[string]any{"roles": roles, "authextra": authextra}}
}

func TestAutobahnGetsNoMessageThatEndsIt(t *testing.T) {
	for name, load := range linkLoads {
		refused := load.refused
		if slices.Contains(refused, wamp.ErrPayloadSizeExceeded) {
			refused = []string{wamp.ErrInvalidArgument}
		}
		t.Run(name, func(t *testing.T) {
			for _, text := range []string{"\x00abc", "\x00" + beyondBound} {
				withLinkFixture(t, autobahnClient(map[string]any{}), func(_ *testing.T, l *linkFixture) {
					load.send(l, text)
					l.expect(refused...)
				})
			}
			withLinkFixture(t, autobahnClient(map[string]any{"repeats_calls": true}), func(_ *testing.T, l *linkFixture) {
				load.send(l, "\x00abc")
				l.expect(load.delivered...)
			})
		})
	}
}

// An event that Autobahn cannot parse still reaches other clients, although all subscribers share the encoded event and the result
// of the check.
func TestOnlyAutobahnSubscribersSkipAnUnreadableEvent(t *testing.T) {
	autobahn := autobahnClient(map[string]any{})
	withLinkFixture(t, autobahn, func(_ *testing.T, l *linkFixture) {
		for _, kind := range []clientKind{converting, autobahn, autobahn} {
			l.subscribe(l.join(kind), "news", nil)
		}
		must.Succeed(l.t, l.sender.Tell("news", "a"))
		l.expect("a", "a", "a")
		must.Succeed(l.t, l.sender.Tell("news", "b", "\x00abc"))
		l.expect("b")
		must.Succeed(l.t, l.sender.Tell("news", "c"))
		l.expect("c", "c", "c")
	})
}
