package session

import (
	"log/slog"
	"net"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// This file logs events that concern clients, such as refused connections and ended sessions. It limits the rate and
// the length of the lines.

// maxLoggedText is how many bytes are logged of each string that a client has chosen.
const maxLoggedText = 256

// ClientLog writes one router's rate-limited log lines about clients.
type ClientLog struct {
	*slog.Logger
	Level slog.Level // the level at which Event logs

	sessionEndLimit, refusalLimit, renewalLimit, throttleLimit loglimit.Limit
}

// Event logs message at l.Level, unless the given rate limiter suppresses it.
func (l *ClientLog) Event(limit *loglimit.Limit, message string, attributes func() []any) {
	limit.Log(l.Logger, l.Level, message, attributes)
}

// SessionEnded logs that the router has ended a session, or has refused a client that had no session yet.
func (l *ClientLog) SessionEnded(e Ending) {
	if e.Session == 0 {
		l.Event(&l.sessionEndLimit, "client refused", func() []any {
			return []any{"peer", address(e.Peer), "reason", TruncateName(e.Reason), "message", TruncateName(e.Message)}
		})
		return
	}
	l.Event(&l.sessionEndLimit, "session ended by the router", func() []any {
		return []any{
			"peer", address(e.Peer), "realm", e.Realm, "session", uint64(e.Session),
			"authid", TruncateName(e.AuthID), "reason", TruncateName(e.Reason), "message", TruncateName(e.Message),
		}
	})
}

// ConnectionRefused logs that the transport refused a client.
func (l *ClientLog) ConnectionRefused(remote net.Addr, why string) {
	l.Event(&l.refusalLimit, "connection refused", func() []any { return []any{"peer", address(remote), "message", TruncateName(why)} })
}

// RenewalFailed logs why the router has not accepted a session's new token.
func (l *ClientLog) RenewalFailed(s *Session, refusal *auth.Refusal) {
	l.Event(&l.renewalLimit, "token renewal failed", func() []any {
		attributes := []any{
			"peer", address(s.Info().Peer), "realm", s.Realm, "session", uint64(s.ID), "authid", TruncateName(s.Identity.AuthID),
			"reason", refusal.URI, "error", TruncateName(refusal.Message),
		}
		if refusal.Cause != nil {
			attributes = append(attributes, "cause", TruncateName(refusal.Cause.Error()))
		}
		return attributes
	})
}

// CalleeThrottled warns that the rate limit delays the messages of a session with registrations.
func (l *ClientLog) CalleeThrottled(s *Session) {
	l.throttleLimit.Warn(l.Logger, "limits.messagesPerSecond delays a callee: raise it, or add the role to limits.rateExempt",
		"realm", s.Realm, "role", s.Identity.Role.Name, "session", uint64(s.ID), "authid", TruncateName(s.Identity.AuthID))
}

// address returns a client's address in the format of the session meta API.
func address(peer net.Addr) string {
	if peer == nil {
		return ""
	}
	return peer.Network() + ":" + peer.String()
}

// TruncateName shortens a client's string to maxLoggedText bytes for logging, and makes it valid UTF-8.
func TruncateName(name string) string {
	if len(name) > maxLoggedText {
		name = name[:maxLoggedText] + "…"
	}
	return strings.ToValidUTF8(name, "?")
}
