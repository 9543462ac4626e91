package session

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A REGISTER may have to wait for the verdict on another session that holds its procedure. That takes seconds, and usually ends
// in a refusal. Such a REGISTER is set aside: it no longer counts as a routing change (changes.go), and only the calls that
// match its procedure wait for it.

// pendingRegisters tracks a session's unanswered REGISTERs by procedure.
type pendingRegisters struct {
	// setAside is the sum of procedureRegisters.setAside. While it is 0, calls take no lock.
	setAside atomic.Int32

	mu          sync.Mutex
	byProcedure map[procedure]*procedureRegisters // nil while it is empty
}

type procedure struct {
	match wamp.Match
	uri   string
}

// procedureRegisters holds the unanswered REGISTERs of one procedure. Those that are set aside are the oldest.
type procedureRegisters struct {
	changes, setAside int32
	// awaitedUntil is when calls stop waiting for the REGISTERs that are set aside.
	awaitedUntil time.Time
	wait         *routingChangeWait // nil unless a message waits for them
}

// BeginRegister is like BeginChange, for a REGISTER. It pairs with EndRegister.
func (s *Session) BeginRegister(match wamp.Match, uri string) {
	s.BeginChange()
	p := &s.pendingRegisters
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byProcedure == nil {
		p.byProcedure = map[procedure]*procedureRegisters{}
	}
	r := p.byProcedure[procedure{match, uri}]
	if r == nil {
		r = &procedureRegisters{}
		p.byProcedure[procedure{match, uri}] = r
	}
	r.changes++
	r.awaitedUntil = time.Now().Add(routingChangeTimeout)
}

// SetRegisterAside lets the session's later requests overtake its unanswered REGISTERs of a procedure, except for the calls that
// match it. It may be called from any goroutine.
func (s *Session) SetRegisterAside(match wamp.Match, uri string) {
	p := &s.pendingRegisters
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.byProcedure[procedure{match, uri}]
	for ; r != nil && r.changes > 0; r.changes-- {
		r.setAside++
		p.setAside.Add(1) // before EndChange, so that a matching call sees one of the two counts
		s.EndChange()
	}
}

// EndRegister records that a REGISTER was answered. It may be called from any goroutine.
func (s *Session) EndRegister(match wamp.Match, uri string) {
	p := &s.pendingRegisters
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.byProcedure[procedure{match, uri}]
	if r.setAside == 0 {
		r.changes--
		s.EndChange()
	} else {
		r.setAside--
		p.setAside.Add(-1)
	}
	if r.setAside == 0 {
		s.endRegisterWait(r)
	}
	if r.setAside+r.changes == 0 {
		delete(p.byProcedure, procedure{match, uri})
	}
	if len(p.byProcedure) == 0 {
		p.byProcedure = nil
	}
}

// endRegisterWait wakes the messages that wait for r. Called with pendingRegisters.mu held.
func (s *Session) endRegisterWait(r *procedureRegisters) {
	if r.wait != nil {
		r.wait.timeout.Stop()
		close(r.wait.done)
		r.wait = nil
		s.Wake()
	}
}

// beginRegisterWait returns the wait for a selected procedure whose REGISTER is set aside, and starts it if necessary. It
// returns nil if there is none, or if the time to wait for it has passed.
func (s *Session) beginRegisterWait(selected func(procedure) bool) *routingChangeWait {
	p := &s.pendingRegisters
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	for key, r := range p.byProcedure {
		if r.setAside == 0 || !now.Before(r.awaitedUntil) || !selected(key) {
			continue
		}
		if r.wait == nil {
			r.wait = &routingChangeWait{done: make(chan struct{}), timeout: time.AfterFunc(r.awaitedUntil.Sub(now), func() {
				p.mu.Lock()
				defer p.mu.Unlock()
				s.endRegisterWait(r)
			})}
		}
		return r.wait
	}
	return nil
}

// awaitsOwnRegister reports whether m is a call that must wait for a REGISTER that is set aside. If so, Wake is called when
// the wait ends.
func (s *Session) awaitsOwnRegister(m *wamp.Message) bool {
	if s.pendingRegisters.setAside.Load() == 0 || m.Type != wamp.Call {
		return false
	}
	return s.beginRegisterWait(func(p procedure) bool { return pattern.Matches(p.match, p.uri, m.URI) }) != nil
}
