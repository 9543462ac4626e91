package router

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/realms"
)

// forgetNames periodically drops the counters and other state of names that no longer exist, such as deleted realms. It runs
// until the router closes.
func (r *Router) forgetNames() {
	ticker := time.NewTicker(realms.ForgetEvery)
	defer ticker.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-ticker.C:
		}
		r.applyMu.Lock()
		r.logins.Forget(r.realms.Forget())
		r.applyMu.Unlock()
		r.recorder.Forget()
	}
}
