package dealer

import (
	"log/slog"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// callLog writes rate-limited warnings about calls, and holds the list of refused registrations.
type callLog struct {
	logger         *slog.Logger // nil if nothing is logged
	poisonCalls    loglimit.Limit
	timeouts       loglimit.Limit
	revocations    loglimit.Limit
	refused        refusedRegistrations
	ignoredOptions loglimit.Once // logs each ignored CALL option once
}

// SetLogger sets the logger for calls that are given up and for options that are ignored. Call it before the
// dealer is used.
func (d *Dealer) SetLogger(logger *slog.Logger) { d.log.logger = logger }

func (l *callLog) logPoisonCall(realm, procedure string, bytes, callees int, cause string) {
	l.poisonCalls.Log(l.logger, slog.LevelWarn, "giving up a call that ends the sessions of its callees", func() []any {
		return []any{"realm", realm, "procedure", session.TruncateName(procedure), "bytes", bytes, "callees", callees, "cause", cause}
	})
}

// SetCallLog sets the list that failed and slow calls are recorded in. Call it before the dealer is used.
func (d *Dealer) SetCallLog(log *calllog.Log) { d.endedCalls = log }

func (d *Dealer) logTimeout(message, procedure string, details ...any) {
	d.log.timeouts.Log(d.log.logger, slog.LevelWarn, message, func() []any {
		return append([]any{"realm", d.name, "procedure", session.TruncateName(procedure)}, details...)
	})
}

// logUnannouncedRevocation logs that a callee has lost a registration with its permission, and will not learn of that.
func (d *Dealer) logUnannouncedRevocation(procedure string, callee wamp.ID) {
	const message = "registration is no longer permitted and has ended; the client's library cannot be notified"
	d.log.revocations.Log(d.log.logger, slog.LevelWarn, message, func() []any {
		return []any{"realm", d.name, "procedure", session.TruncateName(procedure), "session", callee}
	})
}
