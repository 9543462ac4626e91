package session

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// routerStoppingText is the message for clients that connect while the router stops.
const routerStoppingText = "this router is stopping: reconnect to reach another one"

// wampyAgent begins the agent in the HELLO of wampy.js.
const wampyAgent = "Wampy.js"

// Stopping returns the refusal for clients that connect while this router stops and others run: see
// [Session.GoAway].
func Stopping() *Refusal {
	return &Refusal{URI: wamp.CloseSystemShutdown, Message: routerStoppingText, Temporary: true}
}

// GoAway ends the session because this router stops while others run: the client is to connect
// again. The client gets GOODBYE with wamp.close.system_shutdown (WAMP basic profile, "Session
// Closing"). Some libraries never connect again after a GOODBYE. For them the connection ends with
// WebSocket's close code 1001 "going away" instead (RFC 6455, section 7.4.1). It returns at once
// and may be called at any time from any goroutine.
func (s *Session) GoAway() { s.closeForReconnect(routerStoppingText, "") }

// Expire ends the session because the client's credentials have expired. As after GoAway, the client is expected to
// reconnect. message explains the cause to the client.
func (s *Session) Expire(message string) { s.closeForReconnect(message, message) }

func (s *Session) closeForReconnect(closing, goodbye string) {
	s.welcomeMu.Lock()
	silent := s.neverReconnectsAfterGoodbye
	var ended bool
	if silent {
		ended = s.protocol.Leaving() || s.protocol.GiveUp()
	}
	s.welcomeMu.Unlock()
	switch {
	case ended:
		s.afterDeferred(func() { s.conn.CloseWith(transport.CloseGoingAway, closing) })
	case !silent:
		s.Kill(wamp.CloseSystemShutdown, goodbye)
	}
}

// neverReconnectsAfterGoodbye reports whether the client's library is known to reconnect after a lost connection, but not after GOODBYE
// or ABORT. These libraries are:
//
//   - Wampy.js (see its isSayingGoodbye) and Loowy, its port to Lua. Both send their names as the agent.
//   - Autobahn|JS, whose Connection sets _retry to false. It is recognized by its WebSocket request: browsers send Origin,
//     and Node's ws sends no User-Agent, unlike the Go and Python clients.
//   - Dart's connectanum, which sends Dart's User-Agent.
//
// A client that is matched by mistake merely sees a lost connection. Any other client can ask for this treatment in its URL.
func neverReconnectsAfterGoodbye(info *transport.Info, agent string) bool {
	if info.Request.Get(transport.GoodbyeHeader) == "false" {
		return true
	}
	if strings.HasPrefix(agent, wampyAgent) || strings.HasPrefix(agent, "Loowy/") {
		return true
	}
	if info.Protocol == transport.RawSocket || agent != "" {
		return false
	}
	browser := info.Header.Get("User-Agent")
	if browser == "" || info.Header.Get("Origin") != "" {
		return true
	}
	for _, engine := range []string{"Mozilla/", "node", "undici", "Deno/", "Bun/", "Dart/"} {
		if strings.HasPrefix(browser, engine) {
			return true
		}
	}
	return false
}

// ForgetsRefusedProcedures reports whether a new session would not bring back a procedure whose REGISTER has failed. After a
// reconnect, wampy.js registers only the procedures that got REGISTERED in its previous session (see its _renewRegistrations).
func (s *Session) ForgetsRefusedProcedures() bool { return s.isWampy }
