package broker

import (
	"context"
	"errors"
	"log/slog"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// recordUndelivered counts and logs an event that a subscriber does not get, since the publisher is not
// notified. err may be nil. A closed connection is logged only at debug level.
func (b *Broker) recordUndelivered(r Reason, topic string, to *session.Session, err error) {
	b.counts.drop(r)
	level := slog.LevelWarn
	if errors.Is(err, transport.ErrClosed) {
		level = slog.LevelDebug
	}
	b.logDrop(level, r, "event not delivered", topic, to, err)
}

// PublishRefused counts and logs a publication that is refused because of its content, when its
// publisher did not request an acknowledgement.
func (c *Client) PublishRefused(topic, why string) {
	c.broker.counts.drop(TooDeep)
	c.broker.logDrop(slog.LevelWarn, TooDeep, "publication refused", topic, c.session, errors.New(why))
}

// The causes for which a testament is not published.
const (
	testamentForbidden = "the client may no longer publish on the topic"
	testamentObsolete  = "a newer session of the client has published on the topic"
)

// logDroppedTestament logs that the testament e is not published. Its session has ended, so no client can get an error.
func (b *Broker) logDroppedTestament(level slog.Level, e *events.Event, cause string) {
	b.testamentLogLimit.Log(b.log, level, "testament not published", func() []any {
		by, _ := publisherIdentityOf(e)
		return []any{"realm", b.name, "topic", truncateForLog(e.Topic), "session", by.session, "cause", cause}
	})
}

// logDrop logs that an event on topic was dropped for session s. The log lines are rate-limited for each Reason.
func (b *Broker) logDrop(level slog.Level, r Reason, message, topic string, s *session.Session, err error) {
	if !b.log.Enabled(context.Background(), level) {
		return
	}
	b.logLimits[r].Log(b.log, level, message, func() []any {
		attributes := []any{
			"realm", b.name, "topic", strings.Clone(topic), "reason", r.String(), "session", s.ID, "serialization", s.Format().String(),
		}
		if err != nil {
			attributes = append(attributes, "error", err)
		}
		return attributes
	})
}
