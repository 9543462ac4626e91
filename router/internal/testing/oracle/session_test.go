package oracle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	onJoin       = "wamp.session.on_join"
	onLeave      = "wamp.session.on_leave"
	goodbyeTopic = "app.last_words"
)

// session is one session of a program.
type session struct {
	*program
	run     *run
	record  judge.Session
	socket  *socket
	at      int // the replica that the session is connected to
	id      wamp.ID
	life    span
	left    bool // the program ended the session itself
	expired bool // a drain timed out and ended the session

	request       wamp.ID
	replies       map[wamp.ID]func(*wamp.Message, []any)
	registrations map[wamp.ID]*registration
	invocations   map[wamp.ID]*invocation
	unconfirmed   map[*procedure]bool // procedures whose REGISTER awaits its answer
	topics        map[wamp.ID]string
	roster        map[wamp.ID]string // the last meta event about each session
	rosterSince   time.Duration      // when the subscription to on_join was confirmed, or forever
	pings         []span
	pongs         int
}

// registration records a callee's registration, from REGISTERED until UNREGISTER or the end of the session.
type registration struct {
	record    *judge.Registration
	callee    *session
	procedure *procedure
	requested time.Duration // when REGISTER was sent
	life      span
	open      int
	roomSince time.Duration // since when the callee has had spare capacity; forever while it is at its limit
}

func (s *session) String() string { return fmt.Sprintf("p%d@r%d", s.number, s.at) }

func (s *session) open() bool { return s.life.to == forever }

// connect runs the sessions of a program, one after the other.
func (r *run) connect(p *program) {
	for replica := p.replica % r.cluster.Size(); !r.over.Load() && r.now() < orForever(p.leaves); {
		if conn, err := r.cluster.NetDial(r.t.Context(), "tcp", r.cluster.Address(replica)); err == nil {
			if socket, err := p.openSocket(conn); err == nil {
				(&session{
					program: p, run: r, socket: socket, at: replica, life: span{r.now(), forever}, rosterSince: forever,
					replies: map[wamp.ID]func(*wamp.Message, []any){}, registrations: map[wamp.ID]*registration{},
					invocations: map[wamp.ID]*invocation{}, topics: map[wamp.ID]string{}, roster: map[wamp.ID]string{},
					unconfirmed: map[*procedure]bool{},
				}).serve()
			}
			_ = conn.Close()
		}
		time.Sleep(p.reconnect)
		if ready := r.cluster.Ready(); len(ready) > 0 {
			replica = ready[p.number%len(ready)]
		}
	}
}

func (s *session) serve() {
	r := s.run
	r.do(func() { s.send(wamptest.Hello(routertest.Realm, s.format)) })
	for more := true; more; {
		kind, frame, err := s.socket.read()
		if now := r.now(); s.stalls.has(now) {
			r.do(func() { s.noteFreeze(now) })
			time.Sleep(s.stalls.to - now)
		}
		r.do(func() { more = err == nil && !r.over.Load() && s.receive(kind, frame) })
	}
	r.do(s.end)
}

// noteFreeze tells the judge that the session stalls from now on, if routers can notice that. They ping it on RawSocket
// only if it has pinged them.
func (s *session) noteFreeze(now time.Duration) {
	if s.freezes && s.pongs > 0 && s.record.Frozen == (judge.Span{}) {
		s.record.Frozen = judge.Span{From: now, To: s.stalls.to}
	}
}

// receive handles a frame, and reports whether the connection stays open.
func (s *session) receive(kind uint32, frame []byte) bool {
	switch kind {
	case framePing:
		s.socket.send(framePong, append(make([]byte, 4), frame...))
		return true
	case framePong:
		if len(frame) == 0 { // An empty pong is the router's heartbeat. The answer to a ping would echo the ping's payload.
			return true
		}
		s.pings[s.pongs].to = s.run.now()
		s.pongs++
		return true
	}
	var m wamp.Message
	var args []any
	err := wamp.Decode(s.format, frame, &m)
	if err == nil {
		args, _, err = m.Payload.Decode()
	}
	switch {
	case err != nil:
		s.run.failf("protocol", "%v cannot decode a message: %v", s, err)
	case m.Type == wamp.Goodbye || m.Type == wamp.Abort:
		return false
	case s.open():
		s.handle(&m, args)
		s.noteJoined()
	}
	return true
}

// noteJoined ends the wait of run.join when the session has no open request.
func (s *session) noteJoined() {
	joined := s.run.joining[s.program]
	if joined != nil && s.id != 0 && len(s.replies) == 0 {
		close(joined)
		delete(s.run.joining, s.program)
	}
}

func (s *session) handle(m *wamp.Message, args []any) {
	switch {
	case m.Type == wamp.Welcome:
		s.welcome(m.ID)
	case m.Type == wamp.Invocation:
		s.invoked(m, args)
	case m.Type == wamp.Interrupt:
		s.interrupted(m)
	case m.Type == wamp.Event && s.reader != nil:
		s.read(m.Dict, args)
	case m.Type == wamp.Event:
		s.event(s.topics[m.ID], args[0])
	case m.Type == wamp.Unregistered && m.Request == 0:
		s.revoked(m)
	case s.replies[m.Request] == nil:
		s.run.failf("protocol", "%v got %v %s for request %d, which is not open", s, m.Type, m.URI, m.Request)
	default:
		s.replies[m.Request](m, args)
		if progress, _ := m.Dict.Bool("progress"); !progress {
			delete(s.replies, m.Request)
		}
	}
}

func (s *session) send(m *wamp.Message) {
	if s.open() {
		s.socket.send(frameMessage, wamp.Append(make([]byte, 4), s.format, m))
	}
}

func (s *session) ask(m *wamp.Message, reply func(*wamp.Message, []any)) {
	s.request++
	m.Request, s.replies[s.request] = s.request, reply
	s.send(m)
}

func (s *session) dict(options map[string]any) wamp.Dict { return wamp.MustDict(s.format, options) }

// frameOverhead is the number of bytes that are allowed for the headers of a frame and a TLS record.
const frameOverhead = 200

// payload encodes the number of a call or session, the number of a piece, and padding.
func (s *session) payload(of uint64, piece, size int) wamp.Payload {
	s.run.payloadBytes += size + frameOverhead
	return wamp.MustPayload(s.format, []any{of, piece, strings.Repeat("x", size)}, nil)
}

func number(v any) int {
	if n, ok := v.(uint64); ok {
		return int(n)
	}
	return int(v.(int64))
}

func (s *session) welcome(id wamp.ID) {
	r := s.run
	s.id, r.current[s.program] = id, s
	s.record.Of = s
	r.sessions = append(r.sessions, s)
	if r.roster && len(s.offers) > 0 {
		for _, topic := range []string{onJoin, onLeave, goodbyeTopic} {
			s.ask(&wamp.Message{Type: wamp.Subscribe, URI: topic}, func(m *wamp.Message, _ []any) {
				s.topics[m.ID] = topic
				if topic == onJoin {
					s.rosterSince = r.now()
				}
			})
		}
	}
	for _, o := range s.offers {
		if o.from == 0 {
			s.register(o)
		} else {
			r.at(o.from, func() { s.register(o) })
		}
	}
	if s.reader != nil {
		s.resume()
	}
	if s.leaves > 0 {
		r.at(s.leaves, s.leave)
	}
	for _, j := range r.unsent[s.program] {
		s.call(j, nil)
	}
	delete(r.unsent, s.program)
}

func (s *session) register(o offer) {
	r, p := s.run, o.procedure
	if r.now() >= orForever(o.until) {
		return
	}
	options := map[string]any{"invoke": p.invoke}
	if p.match() != "" {
		options["match"] = p.match()
	}
	if p.discloses {
		options["disclose_caller"] = true
	}
	if p.calleeLimits && p.concurrency > 0 {
		options["concurrency"] = p.concurrency
	}
	requested := r.now()
	s.unconfirmed[p] = true
	s.ask(&wamp.Message{Type: wamp.Register, URI: p.uri, Dict: s.dict(options)}, func(m *wamp.Message, args []any) {
		delete(s.unconfirmed, p)
		if m.Type == wamp.Error {
			if !r.during(around(r.now(), 0), drain, kill, pause, split) {
				r.failf("protocol", "%v cannot register %s: %s %v", s, p.uri, m.URI, args)
			}
			r.after(50*ms, func() { s.register(o) })
			return
		}
		id, reg := m.ID, &registration{callee: s, procedure: p, requested: requested, life: span{r.now(), forever}, roomSince: r.now()}
		s.registrations[id], r.registrations[p] = reg, append(r.registrations[p], reg)
		reg.confirm()
		if o.until > 0 {
			r.at(o.until, func() {
				reg.end()
				s.ask(&wamp.Message{Type: wamp.Unregister, ID: id}, func(*wamp.Message, []any) { delete(s.registrations, id) })
			})
		}
	})
}

// confirm reports REGISTERED to the judge.
func (reg *registration) confirm() {
	r := reg.callee.run
	p := r.recordOf(reg.procedure)
	reg.record = &judge.Registration{
		Of: reg, Callee: &reg.callee.record, Procedure: p, Position: uint64(len(p.Registrations)),
		Concurrency: reg.procedure.concurrency, Life: judge.Since(r.now()),
	}
	p.Registrations = append(p.Registrations, reg.record)
}

func (reg *registration) end() {
	reg.life.to = min(reg.life.to, reg.callee.run.now())
	reg.record.Life.To = reg.life.to
}

func (s *session) ping() {
	if s.freezes && s.stalls.has(s.run.now()) {
		return
	}
	s.pings = append(s.pings, span{s.run.now(), forever})
	s.socket.send(framePing, make([]byte, 5))
}

func (s *session) event(topic string, about any) {
	if details, ok := about.(map[string]any); ok {
		about = details["session"]
	}
	id := wamp.ID(number(about))
	if topic != goodbyeTopic {
		s.roster[id] = topic
		return
	}
	s.checkRoster(s.run.sessions[slices.IndexFunc(s.run.sessions, func(o *session) bool { return o.id == id })], "an event")
}

// checkRoster checks that a message arrives between on_join and on_leave of its sender.
func (s *session) checkRoster(sender *session, what string) {
	r := s.run
	if !r.roster || r.broken(span{sender.life.from, r.now()}) {
		return
	}
	if last := s.roster[sender.id]; last == onLeave {
		r.failf("roster", "%v got %s of %v after its on_leave", s, what, sender)
	} else if last == "" && sender.life.from > s.rosterSince && !r.delayed(span{s.life.from, sender.life.from}, s) {
		r.failf("roster", "at %v %v, subscribed since %v, got %s of %v, connected since %v, before its on_join",
			r.now(), s, s.rosterSince, what, sender, sender.life.from)
	}
}

func (s *session) leave() {
	if !s.open() {
		return
	}
	if s.crashes {
		_ = s.socket.conn.Close()
	} else {
		s.send(&wamp.Message{Type: wamp.Publish, Request: s.request + 1, URI: goodbyeTopic, Payload: s.payload(uint64(s.id), 0, 0)})
		s.send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal})
	}
	s.left = true
	s.end()
}

func (s *session) end() {
	r := s.run
	if !s.open() || s.id == 0 {
		return
	}
	s.life.to, r.lastEvent = r.now(), r.now()
	s.record.Ended = r.now()
	delete(r.current, s.program)
	for _, reg := range s.registrations {
		reg.end()
	}
	for _, inv := range s.invocations {
		inv.end("")
	}
	if s.left || r.over.Load() {
		return
	}
	for _, o := range r.outages {
		if o.replica == s.at && (o.kind == drain || o.kind == kill) && o.to >= s.life.from {
			s.expired = o.kind == drain && r.now()-o.from > drainTime
			return
		}
	}
	if r.inMinority(s, around(r.now(), 0)) {
		s.expired = true
		return
	}
	r.failf("dropped", "the router ended the session of %v without a fault", s)
}
