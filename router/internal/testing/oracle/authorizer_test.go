package oracle

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	authorizerRealm = "auth"
	authorizerURI   = "auth.decide"
)

// authorizerDocuments declares the authorizer's realm and procedure. With a callee at every router, the authorizer
// stays available during any fault.
var authorizerDocuments = strings.ReplaceAll(
	"---"+routertest.OpenRealm+
		routertest.Procedure(authorizerURI, "invoke: random, enforcement: Override, selection: {by: LocalFirst}, idempotent: true, hold: 5s"),
	routertest.Realm, authorizerRealm)

// startAuthorizers keeps an authorizer at each router until ctx ends. It returns when all have registered.
func (r *run) startAuthorizers(ctx context.Context) {
	var starting sync.WaitGroup
	for replica := range r.cluster.Size() {
		starting.Add(1)
		registered := sync.OnceFunc(starting.Done)
		go func() {
			for ctx.Err() == nil {
				r.authorize(ctx, replica, registered)
				// Unblock startAuthorizers even if the session failed. The application's requests then fail and report
				// the problem.
				registered()
				time.Sleep(100 * ms)
			}
		}()
	}
	starting.Wait()
}

// authorize runs one session of an authorizer, which allows everything after a delay.
func (r *run) authorize(ctx context.Context, replica int, registered func()) {
	const format = wamp.MessagePack
	conn, err := r.cluster.NetDial(ctx, "tcp", r.cluster.Address(replica))
	if err != nil {
		return
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	socket, err := openSocket(conn, format)
	if err != nil {
		return
	}
	send := func(m *wamp.Message) { socket.send(frameMessage, wamp.Append(make([]byte, 4), format, m)) }
	send(wamptest.Hello(authorizerRealm, format))
	for {
		var m wamp.Message
		kind, frame, err := socket.read()
		switch {
		case err != nil:
			return
		case kind == framePing:
			socket.send(framePong, append(make([]byte, 4), frame...))
		case kind == framePong:
		case wamp.Decode(format, frame, &m) != nil:
			return
		case m.Type == wamp.Welcome:
			send(&wamp.Message{Type: wamp.Register, Request: 1, URI: authorizerURI})
		case m.Type == wamp.Registered:
			registered()
		case m.Type == wamp.Invocation:
			answer := wamp.MustPayload(format, []any{r.allow(m.Payload)}, nil)
			time.AfterFunc(r.authorizerDelay, func() { send(&wamp.Message{Type: wamp.Yield, Request: m.Request, Payload: answer}) })
		case m.Type != wamp.Interrupt:
			return
		}
	}
}

// allow returns the answer that allows a request. It repeats the request's match, which a pattern needs.
func (r *run) allow(request wamp.Payload) map[string]any {
	const optionsArgument = 3
	answer := map[string]any{"allow": true, "disclose": true, "cache": r.authorizerCaches}
	args, _, err := request.Decode()
	if err != nil || len(args) <= optionsArgument {
		return map[string]any{"allow": false}
	}
	options, _ := args[optionsArgument].(map[string]any)
	match, isPattern := options["match"]
	if isPattern {
		answer["match"] = match
	}
	return answer
}
