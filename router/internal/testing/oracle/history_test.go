package oracle

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	storedTopic = "shop.berlin.placed"
	otherTopic  = "devices.door.read"

	publishEvery = 60 * ms
	publishUntil = 2400 * ms
)

// reader is a program that reads storedTopic, and resumes from its position in each new session.
type reader struct {
	match, uri  string
	disconnects []time.Duration
}

// publication is an event of storedTopic.
type publication struct {
	from         *session
	acknowledged bool
}

// reading records the events and gaps that a reader has seen in all of its sessions.
type reading struct {
	position string
	events   []int // indexes of run.publications
	gaps     []time.Duration
}

// storedEvents adds a publisher of two topics, and readers of one of them. That topic's history has room for all events.
func (g *generator) storedEvents() {
	g.publisher = g.program()
	g.otherHistory = pick(g, "uri: "+otherTopic, "uri: devices., match: prefix")
	readers := []*reader{{match: "exact", uri: storedTopic}, {match: "prefix", uri: "shop."}}
	if g.has(wildcards) {
		g.otherHistory = pick(g, g.otherHistory, "uri: devices..read, match: wildcard")
		readers = append(readers, &reader{match: "wildcard", uri: "shop..placed"})
	}
	for _, reader := range readers {
		reader.disconnects = []time.Duration{g.between(100*ms, publishUntil), g.between(100*ms, publishUntil)}
		g.program().reader = reader
	}
}

// publishEvents publishes whenever the publisher has a session.
func (r *run) publishEvents() {
	for r.publisher != nil && r.now() < publishUntil {
		time.Sleep(publishEvery)
		r.do(func() {
			if s := r.current[r.publisher]; s != nil {
				s.publish()
			}
		})
	}
}

func (s *session) publish() {
	r := s.run
	p := &publication{from: s}
	options := s.dict(map[string]any{"acknowledge": true})
	size := 0
	if len(r.publications)%8 == 0 {
		size = r.eventSize
	}
	for _, topic := range []string{otherTopic, storedTopic} {
		m := &wamp.Message{Type: wamp.Publish, URI: topic, Dict: options, Payload: s.payload(uint64(len(r.publications)), 0, size)}
		s.ask(m, func(m *wamp.Message, args []any) {
			if m.Type == wamp.Error {
				r.failf("protocol", "%v cannot publish: %s %v", s, m.URI, args)
			} else if topic == storedTopic {
				p.acknowledged = true
			}
		})
	}
	r.publications = append(r.publications, p)
	r.lastEvent = r.now()
}

// resume subscribes a reader from its position.
func (s *session) resume() {
	r := s.run
	if r.readings[s.program] == nil {
		r.readings[s.program] = &reading{}
	}
	options := map[string]any{"match": s.reader.match, "_position": r.readings[s.program].position}
	s.ask(&wamp.Message{Type: wamp.Subscribe, URI: s.reader.uri, Dict: s.dict(options)}, func(m *wamp.Message, args []any) {
		if m.Type == wamp.Error {
			r.failf("protocol", "%v cannot subscribe: %s %v", s, m.URI, args)
		}
	})
	for _, when := range s.reader.disconnects {
		if when > r.now() {
			r.at(when, s.leave)
		}
	}
}

// read records an event or a notice, and checks that the events of a publisher arrive once and in order.
func (s *session) read(details wamp.Dict, args []any) {
	r := s.run
	seen := r.readings[s.program]
	if position, ok := details.Str("_position"); ok {
		seen.position = strings.Clone(position)
	}
	switch notice, _ := details.Str("_notice"); notice {
	case "gap":
		seen.gaps = append(seen.gaps, r.now())
	case "":
		n := number(args[0])
		if slices.ContainsFunc(seen.events, func(e int) bool { return e >= n && r.publications[e].from == r.publications[n].from }) {
			r.failf("event order", "P7: at %v %v got event %d after %v", r.now(), s, n, seen.events)
		}
		seen.events = append(seen.events, n)
	}
}

// missedEvents returns the acknowledged events that a reader has not received. It omits events that a crash may have
// lost, if the reader got a gap notice.
func (r *run) missedEvents(seen *reading) []int {
	var missed []int
	for n, p := range r.publications {
		reported := len(seen.gaps) > 0 && r.during(p.from.life, kill)
		if p.acknowledged && !reported && !slices.Contains(seen.events, n) {
			missed = append(missed, n)
		}
	}
	return missed
}

// readersCaughtUp reports whether no reader waits for an event.
func (r *run) readersCaughtUp() bool {
	for _, seen := range r.readings {
		if len(r.missedEvents(seen)) > 0 {
			return false
		}
	}
	return true
}

// checkReaders checks that each reader got all events. Of the causes of a gap notice in docs/events.md, only a
// crash occurs here.
func (r *run) checkReaders() {
	for p, seen := range r.readings {
		if missed := r.missedEvents(seen); len(missed) > 0 {
			r.failf("events missed", "p%d, the reader %v, lacks the events %v", p.number, *p.reader, missed)
		}
		if len(seen.gaps) > 0 && !r.during(span{0, seen.gaps[0]}, kill) {
			r.failf("gap", "p%d, the reader %v, got gap notices without a cause at %v", p.number, *p.reader, seen.gaps)
		}
	}
}
