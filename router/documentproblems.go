package router

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
)

// logDocumentProblem logs an error or a warning about the documents. The routers of a development cluster read the same files
// and write to the same log, so only the first of them to find a problem logs it.
func (r *Router) logDocumentProblem(level slog.Level, message string, args ...any) {
	if shared := r.cfg.documentProblems; shared != nil && !shared.isFirst(r.replica(), fmt.Sprintln(message, args)) {
		return
	}
	r.log.Log(context.Background(), level, message, args...)
}

// sharedProblems records which routers have found each problem. It is safe for concurrent use.
type sharedProblems struct {
	mu sync.Mutex
	// foundBy maps the text of a problem to the names of the routers that have found it since it was last logged.
	foundBy map[string]map[string]bool
}

// isFirst records that a router has found a problem, and reports whether no other router has found it in the same edit. A
// router finds a problem again only after another edit or its own restart.
func (s *sharedProblems) isFirst(router, problem string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if routers := s.foundBy[problem]; routers != nil && !routers[router] {
		routers[router] = true
		return false
	}
	s.foundBy[problem] = map[string]bool{router: true}
	return true
}
