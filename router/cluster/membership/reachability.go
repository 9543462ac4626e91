package membership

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
func (u *reachabilityLog) note(now time.Time, err error) {
	if err == nil {
		if u.warned {
			u.logger.Info("all routers are reachable again")
		}
		*u = reachabilityLog{logger: u.logger}
		return
	}
	if u.since.IsZero() {
		u.since = now
	}
	warn := now.Sub(u.since) >= warnAfter
	if err.Error() == u.logged && warn == u.warned {
		return
	}
	u.logged, u.warned = err.Error(), warn
	if warn {
		u.logger.Warn("some routers are not reachable", "error", err, "for", now.Sub(u.since).Round(time.Second))
		return
	}
	u.logger.Info("some routers are not reachable yet", "error", err)
}
