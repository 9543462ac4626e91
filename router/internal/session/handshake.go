package session

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// clientGone ends a session without ABORT, because its connection is already closed.
var clientGone = &Refusal{Message: "the client is gone"}

// admit answers HELLO with WELCOME, or returns why the client is refused.
func (s *Session) admit(router Router, m *wamp.Message) *Refusal {
	hello, refusal := parseHello(m)
	if refusal != nil {
		return refusal
	}
	if s.connReused {
		s.restartHandshake()
	}
	s.protocol.Features = hello.Features
	if len(hello.Attributes) > 0 {
		s.attributes = new(hello.Attributes)
	}
	s.welcomeMu.Lock()
	s.repeatsCalls, _ = hello.AuthExtra.Bool(repeatsCallsKey)
	if s.repeatsCalls {
		s.startedRequests = &startedRequests{}
	}
	s.neverReconnectsAfterGoodbye = !s.repeatsCalls && neverReconnectsAfterGoodbye(s.conn.Info(), hello.Agent)
	s.isGoClient = hello.Agent == GoClient
	s.isWampy = strings.HasPrefix(hello.Agent, wampyAgent)
	s.plainAutobahn.Store(hello.Features.Has(cryptobox) && !s.repeatsCalls)
	s.welcomeMu.Unlock()
	if s.handler, refusal = s.join(router, hello); refusal != nil {
		return refusal
	}
	s.conn.SetRatePolicy(s.handler)
	if refusal := s.sendWelcome(); refusal != nil {
		return refusal
	}
	s.stopHandshake()
	s.resume = func() { s.Run(router) }
	s.cfg.Logger.Debug("session joined", "realm", s.Realm, "session", s.ID, "role", s.Identity.Role.Name, "agent", hello.Agent)
	return nil
}

// sendWelcome opens the session and sends WELCOME.
func (s *Session) sendWelcome() *Refusal {
	s.welcomeMu.Lock()
	defer s.welcomeMu.Unlock()
	if s.protocol.phase.Load() == closed {
		return clientGone // the router ended the session during the handshake, and has sent the reason
	}
	// Raise the message size limit before WELCOME, since the client may send a large message right after it. The higher
	// limit stays until the client has sent GOODBYE, so that messages in transit can still be read.
	s.conn.Joined()
	details := s.welcomeDetails()
	send := func() error {
		return s.conn.SendVia(s.conn.Via(), &wamp.Message{Type: wamp.Welcome, ID: s.ID, Dict: wamp.MustDict(s.format, details)})
	}
	err := send()
	// A small device may accept only messages of 1 KiB. It does not need this router's extensions, so remove them until
	// WELCOME fits.
	for errors.Is(err, transport.ErrTooLarge) && wampext.WithdrawAbilities(details) {
		details["roles"] = specifiedFeatures
		err = send()
	}
	switch {
	case errors.Is(err, transport.ErrTooLarge):
		return tooLargeForClient("WELCOME")
	case !s.protocol.Joined():
		return clientGone
	}
	return nil
}

// tooLargeForClient refuses a client on RawSocket whose maximum message size is too small to open a
// session.
func tooLargeForClient(message string) *Refusal {
	return &Refusal{URI: wamp.ErrPayloadSizeExceeded, Message: message + " exceeds the maximum message size that this client announced"}
}

// joinState holds the state that a session needs only during Router.Join.
type joinState struct {
	ctx             context.Context
	cancel          context.CancelFunc
	challengeMethod string
	// held is the number of bytes that HoldForLogin has counted. charged is the part of it that the budgets cover.
	held, charged int
}

func (s *Session) join(router Router, hello Hello) (Handler, *Refusal) {
	ctx, cancel := context.WithTimeout(s.ctx, time.Duration(s.deadline-backlog.Now()))
	s.joinState = &joinState{ctx: ctx, cancel: cancel}
	defer func() {
		s.joinState.cancel()
		s.releaseLoginMemory()
		s.joinState = nil
	}()
	if refusal := s.HoldForLogin(len(s.frame)); refusal != nil {
		return nil, refusal
	}
	return router.Join(s, hello)
}

// JoinContext returns a context that ends when the handshake times out or the router stops. Only
// for Router.Join.
func (s *Session) JoinContext() context.Context {
	if s.joinState == nil {
		return nil
	}
	return s.joinState.ctx
}

// Challenge sends CHALLENGE and waits for the client's AUTHENTICATE (WAMP advanced profile, "Authentication"). refusal is
// set if, for example, the client closed the connection, timed out, or violated the protocol. Only Router.Join may call
// Challenge, and it should return that refusal.
func (s *Session) Challenge(method string, extra map[string]any) (signature string, answer wamp.Dict, refusal *Refusal) {
	dict, err := wamp.NewDict(s.format, extra)
	if err != nil {
		return "", wamp.Dict{}, &Refusal{URI: wamp.ErrAuthenticationFailed, Message: "the challenge cannot be encoded in " + s.format.String()}
	}
	if !s.protocol.Challenged() {
		return "", wamp.Dict{}, clientGone
	}
	s.joinState.challengeMethod = method
	if err := s.conn.Send(&wamp.Message{Type: wamp.Challenge, Text: method, Dict: dict}); errors.Is(err, transport.ErrTooLarge) {
		return "", wamp.Dict{}, tooLargeForClient("CHALLENGE")
	}
	m := &s.in
	step, refusal := s.receive(m)
	// Skip wake-ups that were meant for an earlier session on this connection.
	for step == Ignore && refusal == nil && s.protocol.phase.Load() == challenged {
		step, refusal = s.receive(m)
	}
	if refusal != nil {
		return "", wamp.Dict{}, refusal
	}
	if step != Verify {
		return "", wamp.Dict{}, clientGone
	}
	if refusal := s.HoldForLogin(len(s.frame)); refusal != nil {
		return "", wamp.Dict{}, refusal
	}
	return strings.Clone(m.Text), m.Dict.Clone(), nil
}

// ChallengeMethod returns the method of the CHALLENGE that was sent, or "". Only for Router.Join.
func (s *Session) ChallengeMethod() string {
	if s.joinState == nil {
		return ""
	}
	return s.joinState.challengeMethod
}

// welcomeDetails returns WELCOME.Details.
func (s *Session) welcomeDetails() map[string]any {
	details := map[string]any{
		"agent":      s.cfg.Agent,
		"realm":      s.Realm,
		"authid":     s.Identity.AuthID,
		"authrole":   s.Identity.Role.Name,
		"authmethod": s.Identity.Method,
		"roles":      encodedFeatures[s.format],
	}
	wampext.Abilities{
		Heartbeats:         s.conn.Info().Protocol != transport.LongPoll,
		MarksRefusals:      true,
		TimeoutInSeconds:   s.Crossbar(),
		MarksTimeouts:      s.MarksTimeouts(),
		DrainsPublications: true,
		AddressedCalls:     true,
		Resumes:            true,
		ReportsActivity:    true,
		KeepsState:         true,
		MaxMessageSize:     s.conn.ReceiveLimit(),
		TokenExpiresIn:     s.tokenExpiresIn(),
	}.Announce(details)
	if s.Identity.Provider != "" {
		details["authprovider"] = s.Identity.Provider
	}
	if len(s.Identity.Extra) > 0 {
		details["authextra"] = s.Identity.Extra
	} else if s.Crossbar() {
		details["authextra"] = map[string]any{}
	}
	return details
}

// tokenExpiresIn returns the time until the token of the log-in expires, or 0 without a token.
func (s *Session) tokenExpiresIn() time.Duration {
	if !s.Identity.HasToken() {
		return 0
	}
	return max(time.Until(s.Identity.Expires), time.Millisecond)
}

func (s *Session) stopHandshake() {
	if s.handshake != nil {
		s.handshake.Stop()
		s.handshake = nil
	}
}

// handshakeExpired closes a connection that did not reach WELCOME in time.
func (s *Session) handshakeExpired() {
	s.welcomeMu.Lock()
	defer s.welcomeMu.Unlock()
	why := "no HELLO within "
	if s.protocol.phase.Load() != opening {
		why = "not authenticated within "
	}
	if s.betweenSessions(s.protocol.phase.Load()) {
		s.protocol.Closed()
		s.conn.Close()
		return
	}
	if s.protocol.GiveUp() {
		s.sendClosing(s.abortJoining(&Refusal{URI: wamp.ErrTimeout, Message: why + s.cfg.HandshakeTimeout.String()}))
		s.conn.Close()
	}
}

// After GOODBYE a client may open another session on the same connection (WAMP basic profile,
// "Session Statechart"). The router waits for its HELLO as long as for an answer to GOODBYE.

// nextSession returns a new session on the same connection, for a client that sends another HELLO after GOODBYE.
func (s *Session) nextSession() *Session {
	s.conn.Left()
	return newSession(s.ctx, s.cfg, s.conn, true)
}

// firstMessageTimeout returns how long the client may take until its first message.
func (s *Session) firstMessageTimeout() time.Duration {
	if s.connReused {
		return s.cfg.GoodbyeTimeout
	}
	return s.cfg.HandshakeTimeout
}

// restartHandshake resets the handshake's deadline, so that a later session on a connection gets the full HandshakeTimeout.
func (s *Session) restartHandshake() {
	s.deadline = backlog.Now() + backlog.Moment(s.cfg.HandshakeTimeout)
	s.handshake.Reset(s.cfg.HandshakeTimeout)
}

// betweenSessions reports whether the client's last session has ended and the next has not begun.
// Such a client gets no message when its connection ends.
func (s *Session) betweenSessions(from phase) bool { return s.connReused && from == opening }
