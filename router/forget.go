package router

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/server/realms"
)

// forgetNames drops what is kept for names that are gone, such as those of deleted realms, until the router closes.
func (r *Router) forgetNames() {
	ticker := time.NewTicker(realms.ForgetEvery)
	defer ticker.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-ticker.C:
		}
		r.applying.Lock()
		r.logins.Forget(r.realms.Forget())
		r.applying.Unlock()
		r.recorder.Forget()
	}
}
