package gossip

import (
	"log/slog"
	"time"
)

// warnAfter is how long replicas may be unreachable before that is logged as a warning.
// During a rollout DNS briefly returns the addresses of pods that were just removed, or that are
// just starting.
const warnAfter = 10 * time.Second

// reachabilityLog logs that replicas cannot be reached.
type reachabilityLog struct {
	logger *slog.Logger
	since  time.Time // when the current series of failures began; zero if all are reached
	logged string
	warned bool
}

// note records the result of an attempt to reach all other replicas. Each error is logged once, and again as a warning after
// warnAfter.
func (l *reachabilityLog) note(now time.Time, err error) {
	if err == nil {
		if l.warned {
			l.logger.Info("all routers are reachable again")
		}
		*l = reachabilityLog{logger: l.logger}
		return
	}
	if l.since.IsZero() {
		l.since = now
	}
	warn := now.Sub(l.since) >= warnAfter
	if err.Error() == l.logged && warn == l.warned {
		return
	}
	l.logged, l.warned = err.Error(), warn
	if warn {
		l.logger.Warn("some routers are not reachable", "error", err, "for", now.Sub(l.since).Round(time.Second))
		return
	}
	l.logger.Info("some routers are not reachable yet", "error", err)
}
