package login

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// attempt holds the input of one authentication, and the credentials that the client presents during it.
type attempt struct {
	auth.Attempt
	// ticket is the client's session cookie or its answer to a challenge. It is empty until the client has presented either.
	ticket string
	// killCheckpoint records the last session kill (such as wamp.session.kill_by_authid) that the log-in has taken into account.
	// Later kills have yet to be applied to the client. It is nil unless the client logs in with a session cookie.
	killCheckpoint *realms.KillCheckpoint
}

// newAttempt returns the input of authentication for a client.
func (g *Gate) newAttempt(s *session.Session, hello *session.Hello) (*attempt, error) {
	a := &attempt{}
	a.Attempt = auth.Attempt{
		Methods: hello.AuthMethods, AuthID: hello.AuthID, AuthRole: hello.AuthRole,
		Guest:      "anonymous-" + strconv.FormatUint(uint64(wamp.RandomID()), 36),
		Session:    uint64(wamp.RandomID()),
		Connection: s.Info(), Transport: func() map[string]any { return connectionDetails(s, g.Realms.Access(hello.Realm).Crossbar()) },
		Caller: g.Realms, AuthenticatorWait: g.AuthenticatorWait, OtherRealm: g.Realms.Access,
		Origins:   g.Origins,
		AwaitTurn: g.permitWaiter(s, hello, &a.ticket),
	}
	a.OnCookie = func(value string) {
		a.ticket = value
		a.killCheckpoint = g.Realms.CurrentKillCheckpoint()
	}
	a.OnInvalidCookie = func(name string) { g.logInvalidCookie(hello.Realm, name) }
	a.OnUntrustedPage = func(origin string) { g.logUntrustedPage(hello.Realm, origin) }
	var err error
	if a.Extra, err = transport.DecodeExtra(hello.AuthExtra); err != nil {
		return nil, fmt.Errorf("HELLO.Details.authextra cannot be read: %w", err)
	}
	// The authextra key that announces support for moves between routers is not meant for the authenticator, which may
	// accept only string values.
	if a.Extra[wampext.SupportsMovesKey] == true {
		delete(a.Extra, wampext.SupportsMovesKey)
	}
	a.Challenge = func(method string, extra map[string]any) (string, map[string]any, error) {
		signature, answer, refusal := s.Challenge(method, extra)
		if refusal != nil {
			return "", nil, refusal
		}
		decoded, err := transport.DecodeExtra(answer)
		if err != nil {
			return "", nil, &session.Refusal{URI: wamp.ErrAuthenticationFailed, Message: "AUTHENTICATE.Extra cannot be read: " + err.Error()}
		}
		if refusal := s.HoldForLogin(decodedSize(decoded)); refusal != nil {
			return "", nil, refusal
		}
		a.ticket = signature
		return signature, decoded, nil
	}
	return a, nil
}

// connectionDetails returns the transport details that are passed to authenticators: the details of the session meta API,
// plus the headers and cookies of the HTTP request that opened the connection. Header names are in lower case, as in
// Crossbar.io.
func connectionDetails(s *session.Session, crossbar bool) map[string]any {
	about := s.Transport()
	if crossbar {
		about = s.CrossbarTransport(nil)
	}
	info := s.Info()
	request := info.Request
	if request == nil { // only some headers are kept for the connection's later sessions
		request = info.Header
	}
	if request == nil {
		return about
	}
	cookies := map[string]any{}
	for _, cookie := range (&http.Request{Header: request}).Cookies() {
		cookies[cookie.Name] = strings.ToValidUTF8(cookie.Value, "?")
	}
	about["http_headers_received"], about["http_cookies"] = session.HeaderDetails(request), cookies
	return about
}
