package client

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"
)

// stopCheck is how often a stopping service checks what it waits for.
const stopCheck = 5 * time.Second

// explainSlowStop logs what a stop waits for, and again when that changes. A handler that waits for the end of Run would
// otherwise hang silently. The stop begins with the end of ctx, and is over when stopped is closed.
func (s *Service) explainSlowStop(ctx context.Context, stopped <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-stopped:
		return
	}
	check := time.NewTicker(stopCheck)
	defer check.Stop()
	logged := ""
	for {
		select {
		case <-check.C:
		case <-stopped:
			return
		}
		awaited := s.awaited()
		if awaited != "" && awaited != logged {
			slog.Warn("WAMP service is still stopping", "waiting_for", awaited)
		}
		logged = awaited
	}
}

// awaited describes what a stop waits for, or returns "" if no code of the program is running.
func (s *Service) awaited() string {
	if len(s.jobs) > 0 && !s.served.Load() {
		return "the jobs"
	}
	if procedures := s.client.runningProcedures(); len(procedures) > 0 {
		return "the handlers of " + strings.Join(procedures, ", ")
	}
	return ""
}

// runningProcedures returns the registered URIs of the calls that are being answered, sorted and each once.
func (c *Client) runningProcedures() []string {
	c.mu.Lock()
	sessions := slices.Collect(maps.Keys(c.sessions))
	c.mu.Unlock()
	uris := map[string]bool{}
	for _, s := range sessions {
		s.mu.Lock()
		for call := range s.serving.all {
			uris[call.of.uri] = true
		}
		s.mu.Unlock()
	}
	return slices.Sorted(maps.Keys(uris))
}
