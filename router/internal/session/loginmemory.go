package session

import (
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxUnchargedLogin is how many bytes of a client's messages a log-in may hold without a charge. Usual log-ins need fewer, so
// they succeed even if large ones have used up their budget.
const maxUnchargedLogin = 16 << 10

// LoginMemoryLimit returns the limit of Config.LoginMemory for a router with the given memory budget.
func LoginMemoryLimit(memory *budget.Budget) int64 { return memory.Limit() / 8 }

// HoldForLogin accounts for size more bytes that were copied or decoded from the client's messages, until Router.Join returns.
// It returns a Refusal if there is no memory for them. It does nothing outside of Router.Join.
func (s *Session) HoldForLogin(size int) *Refusal {
	j := s.joinState
	if j == nil {
		return nil
	}
	j.held += size
	if j.held <= maxUnchargedLogin {
		return nil
	}
	more := j.held - j.charged
	if s.cfg.LoginMemory.Take(more) != nil {
		return &Refusal{URI: wamp.ErrUnavailable, Temporary: true, Message: "the memory for large log-ins is used up (limits.memory): try again later"}
	}
	s.cfg.Memory.Force(more) // full buffers must not keep clients from logging in
	j.charged = j.held
	return nil
}

func (s *Session) releaseLoginMemory() {
	s.cfg.LoginMemory.Give(s.joinState.charged)
	s.cfg.Memory.Give(s.joinState.charged)
}
