// Package clientlog logs what happens to clients, bounded in rate and length.
package clientlog

import (
	"log/slog"
	"net"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/base/loglimit"
	"github.com/wamp-operator/wamp-operator/router/session"
)

// maxLoggedText is how many bytes of a client's text are logged.
const maxLoggedText = 256

// Log is the log of one replica.
type Log struct {
	*slog.Logger
	Level slog.Level // of events

	endings, refusals, renewals, throttled loglimit.Limit
}

// Event logs an event that concerns a client, within the limit for its kind.
func (l *Log) Event(limit *loglimit.Limit, message string, attributes func() []any) {
	limit.Log(l.Logger, l.Level, message, attributes)
}

// Ended logs that the router ended a session, or refused a client without one.
func (l *Log) Ended(e session.Ending) {
	if e.Session == 0 {
		l.Event(&l.endings, "client refused", func() []any {
			return []any{"peer", address(e.Peer), "reason", Truncate(e.Reason), "message", Truncate(e.Message)}
		})
		return
	}
	l.Event(&l.endings, "session ended by the router", func() []any {
		return []any{
			"peer", address(e.Peer), "realm", e.Realm, "session", uint64(e.Session),
			"authid", Truncate(e.AuthID), "reason", Truncate(e.Reason), "message", Truncate(e.Message),
		}
	})
}

// Refused logs that the transport refused a client.
func (l *Log) Refused(remote net.Addr, why string) {
	l.Event(&l.refusals, "connection refused", func() []any { return []any{"peer", address(remote), "message", Truncate(why)} })
}

// RenewalFailed logs why the router has not accepted a session's new token.
func (l *Log) RenewalFailed(s *session.Session, refusal *auth.Refusal) {
	l.Event(&l.renewals, "token renewal failed", func() []any {
		attributes := []any{
			"peer", address(s.Info().Peer), "realm", s.Realm, "session", uint64(s.ID), "authid", Truncate(s.Identity.AuthID),
			"reason", refusal.URI, "error", Truncate(refusal.Message),
		}
		if refusal.Cause != nil {
			attributes = append(attributes, "cause", Truncate(refusal.Cause.Error()))
		}
		return attributes
	})
}

// CalleeThrottled warns that the rate limit delays the messages of a session with registrations.
func (l *Log) CalleeThrottled(s *session.Session) {
	l.throttled.Warn(l.Logger, "limits.messagesPerSecond delays a callee: raise it, or add the role to limits.rateExempt",
		"realm", s.Realm, "role", s.Identity.Role.Name, "session", uint64(s.ID), "authid", Truncate(s.Identity.AuthID))
}

// address returns a client's address in the format of the session meta API.
func address(peer net.Addr) string {
	if peer == nil {
		return ""
	}
	return peer.Network() + ":" + peer.String()
}

// Truncate returns the beginning of a client's text, as valid UTF-8.
func Truncate(name string) string {
	if len(name) > maxLoggedText {
		name = name[:maxLoggedText] + "…"
	}
	return strings.ToValidUTF8(name, "?")
}
