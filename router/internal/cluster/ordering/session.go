package ordering

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Session tracks the paths on which one session has calls in flight. The zero value is ready to use.
type Session struct {
	// hasRemoteCalls is true if the session has ever sent a call to another router. Until then, its calls cannot overtake each
	// other.
	hasRemoteCalls atomic.Bool
	// unsent is the number of calls that are recorded as in flight, but are not on their link yet. The session's reader
	// goroutine and a queue of waiting calls can send concurrently.
	unsent atomic.Int32

	mu sync.Mutex
	// paths contains each path with a call in flight, once. It may also contain unused paths.
	paths []*path
	// callCount counts the session's calls, starting with its first call to another router.
	callCount uint32
	// lastCallee is the session that got all calls after the one with the number lastCalleeSince. It is 0 if the callee of the
	// last call is unknown or local.
	lastCallee      wamp.ID
	lastCalleeSince uint32
	// lastMarkers holds the last marker frame sent behind the calls on each path; new calls must not be delivered before these
	// markers. It is cleared when no call is in flight and this router awaits none of the markers.
	lastMarkers wire.OrderMarkers
}

// path tracks the calls that one session has in flight to one other router, which either delivers or forwards them.
type path struct {
	to *registry.Member
	// receiverChoosesCallee is true if the receiving router chooses the callee, which may be at any router. Otherwise the callee is
	// connected to the receiving router.
	receiverChoosesCallee bool
	// inFlight is the number of calls on this path for which SentCall.End has not been called.
	inFlight atomic.Int32
	// needsMarker is true if a call may have been sent on this path with no marker frame behind it yet, so that calls on other
	// paths could overtake it. Session.mu guards it.
	needsMarker bool
}

// SentCall is a call in flight. The zero value is that of a call whose order does not matter.
type SentCall struct {
	path   *path
	number uint32 // the call's sequence number in its session
}

// End records that the call is no longer in flight, because it was answered or failed to arrive. It must be called once,
// from any goroutine.
func (c SentCall) End() {
	if c.path != nil {
		c.path.inFlight.Add(-1)
	}
}

// HasRemoteCalls reports whether the session has ever sent a call to another router. If not, RecordLocalCall need not be called.
func (s *Session) HasRemoteCalls() bool { return s.hasRemoteCalls.Load() }

// SentAfter reports whether the session has sent a call after the given one. If all those calls went straight to one callee,
// soleCallee is that callee's session, and otherwise 0.
func (s *Session) SentAfter(d SentCall) (sent bool, soleCallee wamp.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	laterCalls := s.callCount - d.number
	if s.callCount-s.lastCalleeSince >= laterCalls {
		soleCallee = s.lastCallee
	}
	return laterCalls != 0, soleCallee
}

// count numbers the session's next call. callee is the session that gets it, or 0.
func (s *Session) count(callee wamp.ID) {
	if callee != s.lastCallee {
		s.lastCallee = callee
		s.lastCalleeSince = s.callCount
	}
	s.callCount++
}

// pathTo returns the session's path to the given router, and adds it if necessary. choosesCallee is true if that router
// chooses the callee.
func (s *Session) pathTo(to *registry.Member, choosesCallee bool) *path {
	for _, p := range s.paths {
		if p.to == to && p.receiverChoosesCallee == choosesCallee {
			return p
		}
	}
	s.hasRemoteCalls.Store(true)
	// Remove unused paths, since routers come and go.
	s.paths = slices.DeleteFunc(s.paths, func(p *path) bool { return p.inFlight.Load() == 0 })
	added := &path{to: to, receiverChoosesCallee: choosesCallee}
	s.paths = append(s.paths, added)
	return added
}

// BeginSend records a call that is about to be sent to the given router. callee is the session that gets the call there, or 0
// if that router chooses the callee. It returns the marker frames that follow the session's earlier calls, and must arrive
// before this call is delivered. Session.FinishSend must be called afterwards.
func (seq *Sequencer) BeginSend(s *Session, to *registry.Member, callee wamp.ID) (SentCall, wire.OrderMarkers) {
	choosesCallee := callee == 0
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count(callee)
	behind := seq.sendMarkersOnOtherPaths(s, to, choosesCallee)
	p := s.pathTo(to, choosesCallee)
	p.inFlight.Add(1)
	p.needsMarker = true
	s.unsent.Add(1)
	return SentCall{path: p, number: s.callCount}, behind
}

// FinishSend records that the frame of a call was passed to its link, or could not be.
func (s *Session) FinishSend() { s.unsent.Add(-1) }

// RecordLocalCall records a call to a callee at this router. It returns the markers that follow the session's earlier calls, and
// must arrive before this call is delivered.
func (seq *Sequencer) RecordLocalCall(s *Session) wire.OrderMarkers {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count(0)
	return seq.sendMarkersOnOtherPaths(s, nil, false)
}

// sendMarkersOnOtherPaths keeps the session's next call from overtaking its calls on other paths. It sends a marker frame
// after those calls, and returns the markers that must arrive before the next call is delivered. The parameter to is the
// router that gets that call, or nil for a local callee. choosesCallee is true if that router chooses the callee.
func (seq *Sequencer) sendMarkersOnOtherPaths(s *Session, to *registry.Member, choosesCallee bool) wire.OrderMarkers {
	inFlight := false
	for _, p := range s.paths {
		if p.inFlight.Load() == 0 {
			p.needsMarker = false
			continue
		}
		inFlight = true
		// A marker is needed only if one of the two paths goes through a router that chooses the callee, since two direct
		// paths lead to different callees. Earlier calls to the same router arrive first anyway.
		if p.needsMarker && p.to != to && (p.receiverChoosesCallee || choosesCallee) {
			p.needsMarker = s.unsent.Load() > 0 // the marker may overtake a call that is not sent yet
			seq.sendMarker(s, p)
		}
	}
	if !inFlight && s.lastMarkers != "" && seq.MarkersArrived(s.lastMarkers) {
		s.lastMarkers = ""
	}
	return s.lastMarkers
}

// sendMarker sends a marker frame behind the calls on p. Its arrival shows that those calls have arrived.
func (seq *Sequencer) sendMarker(s *Session, p *path) {
	number := seq.callCounter.Add(1)
	if wire.Send(p.to, nil, wire.OrderMarker{Number: number, ForwardToAll: p.receiverChoosesCallee}) {
		s.lastMarkers = s.lastMarkers.With(wire.OrderMarkerID{To: p.to.Hash, Forwarded: p.receiverChoosesCallee, Number: number})
	}
}
