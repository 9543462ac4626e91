package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// roles lists the roles and features that the client announces in HELLO (WAMP advanced profile, "Feature Announcement").
var roles = map[string]any{
	"caller": features("progressive_call_results", "call_canceling", "call_timeout", "caller_identification", wampext.RepeatFeature),
	"callee": features(
		"progressive_call_results", "call_canceling", "caller_identification", "pattern_based_registration", "shared_registration",
		"registration_revocation", wampext.OverlapFeature,
	),
	"publisher": features("publisher_identification", "publisher_exclusion", "subscriber_blackwhite_listing"),
	"subscriber": features(
		"publisher_identification", "pattern_based_subscription", "subscription_revocation",
	),
}

func features(names ...string) map[string]any {
	all := map[string]any{}
	for _, name := range names {
		all[name] = true
	}
	return map[string]any{"features": all}
}

// join opens a session, trying Config.Addresses[at] first, and makes it the current session.
func (c *Client) join(ctx context.Context, at int) (*session, error) {
	s, err := c.open(ctx, at, 0)
	if err == nil {
		c.setCurrent(s)
	}
	return s, err
}

// open connects and logs in, trying Config.Addresses[at] first, but does not make the session current. predecessor is the id
// of the session at a stopping router that the new session will replace, or 0.
func (c *Client) open(ctx context.Context, at int, predecessor uint64) (*session, error) {
	return c.logIn(ctx, c.dial(ctx, at), predecessor)
}

// logIn opens a session on the connection of d, or returns d's error.
func (c *Client) logIn(ctx context.Context, d dialResult, predecessor uint64) (*session, error) {
	if d.err != nil {
		return nil, d.err
	}
	conn := d.conn
	address := c.cfg.Addresses[d.addressIndex]
	stop := context.AfterFunc(ctx, conn.Abort)
	var signature string
	welcome, err := c.handshake(conn, predecessor, &signature)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		conn.Abort()
		<-conn.Done()
		return nil, fmt.Errorf("joining realm %s at %s: %w", c.cfg.Realm, dialing.Redact(address), err)
	}
	s := &session{
		c: c, addressIndex: d.addressIndex, conn: conn, format: conn.Format(), ended: make(chan struct{}), restored: make(chan struct{}),
		procedures: map[wamp.ID][]*Registration{}, topics: map[wamp.ID][]*Subscription{},
		unregistering: map[wamp.ID]*Registration{}, unsubscribing: map[wamp.ID]*Subscription{},
		pendingBinds: map[bindingKey]*pendingBind{},
	}
	s.Session = Session{ID: uint64(welcome.ID), Address: address, extra: welcomeExtra(welcome)}
	s.AuthID, s.AuthRole, s.agent = stringDetail(welcome, "authid"), stringDetail(welcome, "authrole"), stringDetail(welcome, "agent")
	s.abilities = wampext.ReadAbilities(welcome.Dict)
	s.supportsLeave = hasDealerFeature(welcome.Dict, leaveFeature)
	s.ctx, s.cancelCtx = context.WithCancel(c.ctx)
	s.watchdog = newSlowHandlerWatchdog(s.read, func() { s.conn.Flush(false) })
	s.watchSilence(d)
	c.mu.Lock()
	if c.ctx.Err() != nil {
		c.mu.Unlock()
		conn.Abort()
		<-conn.Done()
		return nil, ErrClosed
	}
	c.sessions[s] = struct{}{}
	c.mu.Unlock()
	if c.checksSilenceWhenIdle {
		s.mu.Lock()
		s.startSilenceWatch()
		s.mu.Unlock()
	}
	go s.read()
	s.startRenewal(signature)
	return s, nil
}

func stringDetail(m *wamp.Message, detail string) string {
	s, _ := m.Dict.Str(detail)
	return strings.Clone(s)
}

// handshake sends HELLO, answers a CHALLENGE, and returns WELCOME, which is valid until the next message is read. It stores
// the signature that it sent in AUTHENTICATE in *signature.
func (c *Client) handshake(conn transport.Conn, predecessor uint64, signature *string) (*wamp.Message, error) {
	l := c.cfg.Login
	if l == nil {
		l = &Login{method: "anonymous"}
	}
	details := map[string]any{"roles": roles, "agent": "wamp-operator-go", "authmethods": l.methods()}
	if l.authID != "" {
		details["authid"] = l.authID
	}
	var attempt loginAttempt
	if l.begin != nil {
		attempt = l.begin()
	}
	authExtra := map[string]any{wampext.SupportsMovesKey: true}
	maps.Copy(authExtra, c.cfg.AuthExtra)
	setOption(authExtra, wampext.ReplacedSessionKey, predecessor)
	maps.Copy(authExtra, attempt.extra)
	if c.cfg.Instance != "" {
		authExtra["instance"] = c.cfg.Instance
	}
	details["authextra"] = authExtra
	hello := wamp.Message{Type: wamp.Hello, URI: c.cfg.Realm}
	for {
		var err error
		if hello.Dict, err = wamp.NewDict(conn.Format(), details); err != nil {
			return nil, err
		}
		if err := conn.Send(&hello); err != nil {
			return nil, err
		}
		frame, err := conn.ReadMessage()
		if err != nil {
			return nil, err
		}
		m := &wamp.Message{}
		if err := wamp.Decode(conn.Format(), frame, m); err != nil {
			return nil, err
		}
		switch m.Type {
		case wamp.Welcome:
			if attempt.check != nil {
				err = attempt.check(m)
			}
			return m, err
		case wamp.Abort:
			return nil, attempt.explainAbort(m, *signature)
		case wamp.Challenge:
			if attempt.answer == nil || !slices.Contains(l.methods(), m.Text) {
				return nil, fmt.Errorf("the router asks for the log-in %q", m.Text)
			}
			extra, err := m.Dict.Decode()
			if err != nil {
				return nil, err
			}
			hello = wamp.Message{Type: wamp.Authenticate}
			c.loginMu.Lock()
			hello.Text, details, err = attempt.answer(extra)
			c.loginMu.Unlock()
			if err != nil {
				return nil, fmt.Errorf("answering the router's challenge: %w", err)
			}
			*signature = hello.Text
			attempt.answer = nil
		default:
			return nil, errors.New("the router answered HELLO with " + m.Type.String())
		}
	}
}
