package ui

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// load holds the numbers of running and waiting calls of a declared procedure.
type load struct{ running, waiting int }

// followLoad keeps the numbers of running and waiting calls in p.load up to date. It reads the router's stream GET /v1/load,
// which it reopens until ctx is done.
func (p *peer) followLoad(ctx context.Context) {
	for {
		_ = view.FollowStream(ctx, p.Get, "/v1/load?watch=true", func(line *v1alpha1.RouterLoad) { p.applyLoadLine(ctx, line) })
		select {
		case <-ctx.Done():
			return
		case <-time.After(10 * initialBackoff):
		}
	}
}

func (p *peer) applyLoadLine(ctx context.Context, line *v1alpha1.RouterLoad) {
	p.hub.mu.Lock()
	defer p.hub.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	if line.Complete || p.load == nil {
		p.load = map[view.ProcedureKey]load{}
	}
	for _, l := range line.Procedures {
		key := view.ProcedureKey{Realm: l.Realm, Match: l.Match, URI: l.URI}
		if now := (load{l.Running, l.Waiting}); now == (load{}) && l.Service == "" {
			delete(p.load, key)
		} else {
			p.load[key] = now
		}
	}
	for _, page := range p.hub.pages {
		page.statsChanged = true
	}
}
