package session

import "github.com/wamp-operator/wamp-operator/internal/netio/liveness"

// Liveness returns the connection for checks of liveness, or nil if it supports none.
func (s *Session) Liveness() liveness.Conn { return s.conn.Liveness() }

// Watch returns the handle by which the liveness of a callee is checked, or nil.
func (s *Session) Watch() *liveness.Watch {
	conn := s.Liveness()
	if conn == nil {
		return nil
	}
	return conn.Watch()
}

// AnswersRawSocketPings reports whether the client's library is known to answer pings on RawSocket. Only this project's Go
// client qualifies: Autobahn|Python closes the connection when it is pinged, and sends no agent in HELLO.
func (s *Session) AnswersRawSocketPings() bool { return s.isGoClient }

// AllowPauses extends the time for which a client that reads a stream may read nothing before it is dropped. It may be called
// from any goroutine.
func (s *Session) AllowPauses() { s.conn.AllowPauses() }
