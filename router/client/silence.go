package client

import (
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

const (
	// checksPerTimeout is how often a connection is checked within Config.SilenceTimeout.
	checksPerTimeout = 8
	// checksBeforePing is the number of checks without input after which the router is pinged.
	checksBeforePing = 2
)

// silenceWatch ends a connection whose router sends nothing while the session depends on it: while a request is
// open or a procedure is registered, and always in a Service. At other times it has no timer, and Config.KeepAlive applies.
//
// The watch counts checks instead of measuring time, so that a pause of this process is not mistaken for a silent router.
// Its mutable fields are guarded by session.mu.
type silenceWatch struct {
	conn     liveness.Conn
	stats    *transport.Stats
	interval time.Duration
	limit    int // number of silent checks after which the connection is dropped
	timer    *time.Timer

	running      bool
	received     uint64 // total bytes received as of the last check
	silentChecks int    // checks in a row without input
}

// watchSilence sets up the detection of a silent router for a new session, if Config.SilenceTimeout applies to that router.
func (s *session) watchSilence(d dialResult) {
	timeout := s.c.cfg.SilenceTimeout
	// Without heartbeats, a short silence cannot distinguish a dead router from a busy one.
	if timeout == 0 && s.abilities.Heartbeats {
		timeout = defaultSilenceTimeout
	}
	if timeout <= 0 {
		return
	}
	w := &silenceWatch{conn: s.conn.Liveness(), stats: d.stats, interval: max(timeout/checksPerTimeout, time.Millisecond)}
	// Allow for a slow network by adding the time to connect, which spans several round trips.
	w.limit = checksPerTimeout + int(d.took/w.interval)
	s.silence = w
	w.conn.Ping() // routers send heartbeats to clients that have pinged
}

// startSilenceWatch starts the periodic checks for a silent router, unless they are disabled or already running. s.mu must
// be held.
func (s *session) startSilenceWatch() {
	w := s.silence
	if w == nil || w.running {
		return
	}
	w.running = true
	w.received = w.stats.BytesIn.Load()
	w.silentChecks = 0
	w.timer = time.AfterFunc(w.interval, s.checkSilence)
}

func (s *session) checkSilence() {
	w := s.silence
	s.mu.Lock()
	idle := s.openRequests.n == 0 && s.runningInvocations.n == 0 && len(s.procedures) == 0
	if s.closed || idle && !s.c.checksSilenceWhenIdle {
		w.running = false
		s.mu.Unlock()
		return
	}
	received := w.stats.BytesIn.Load()
	if received != w.received {
		w.received = received
		w.silentChecks = 0
	} else if w.conn.Reading() {
		w.silentChecks++
	}
	quiet := w.silentChecks
	w.timer.Reset(w.interval)
	s.mu.Unlock()

	switch {
	case quiet >= w.limit:
		w.conn.Drop(fmt.Sprintf("the router sent nothing for %v (Config.SilenceTimeout)", time.Duration(quiet)*w.interval))
	case quiet == checksBeforePing:
		w.conn.Ping()
	}
}
