package admin

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// loadInterval is the shortest time between two lines of GET /v1/load?watch=true, which streams the numbers of running and
// waiting calls. A line that reports a procedure's first waiting call may come sooner.
const loadInterval = time.Second

// CallHeld notifies the open streams of GET /v1/load that a call has begun to wait for a procedure without callees. It never
// blocks, and is cheap if no stream is open.
func (s *Server) CallHeld() { s.loadWatchers.changed(nil, view.ProcedureKey{}) }

// load serves GET /v1/load (see v1alpha1.RouterLoad).
func (s *Server) load(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Get("watch") != "true" {
		writeJSON(w, s.cfg.Source.Load())
		return
	}
	w.Header().Set("Content-Type", "application/json")
	stream := loadStream{source: s.cfg.Source, out: lineWriter{w: w}, lastSent: map[view.ProcedureKey]v1alpha1.RouterProcedureLoad{}}
	held := s.loadWatchers.add(nil)
	defer s.loadWatchers.remove(held)
	stream.follow(r, held)
}

// loadStream writes the changes in load to one client of GET /v1/load?watch=true.
type loadStream struct {
	source      Source
	out         lineWriter
	lastSent    map[view.ProcedureKey]v1alpha1.RouterProcedureLoad // the load last sent for each procedure
	lastWriteAt time.Time
	// declared is the set of procedures that were declared when the stream last checked for changes.
	declared map[view.ProcedureKey]struct{}
}

// follow streams the changes in load until the client disconnects or stops reading.
func (l *loadStream) follow(r *http.Request, held *watcher) {
	if l.write(l.difference()) != nil {
		return
	}
	ticker := time.NewTicker(loadInterval)
	defer ticker.Stop()
	for {
		select {
		case <-r.Context().Done():
			return
		case <-ticker.C:
			line := l.difference()
			if len(line.Procedures) == 0 && time.Since(l.lastWriteAt) < heartbeat {
				continue
			}
			if l.write(line) != nil {
				return
			}
		case <-held.wake:
			if line := l.difference(); l.hasFirstWaiting(line) && l.write(line) != nil {
				return
			}
			// Each call that begins to wait for a callee can wake this loop, which then scans all procedures. Pause, so that
			// a burst of such calls shares one scan.
			select {
			case <-r.Context().Done():
				return
			case <-time.After(coalesceInterval):
			}
		}
	}
}

// difference returns the procedures whose load has changed since it was last sent to the client.
func (l *loadStream) difference() v1alpha1.RouterLoad {
	now := l.source.Load()
	now.Complete = l.lastWriteAt.IsZero()
	l.declared = make(map[view.ProcedureKey]struct{}, len(now.Procedures))
	changed := now.Procedures[:0]
	for _, p := range now.Procedures {
		key := view.ProcedureKey{Realm: p.Realm, Match: p.Match, URI: p.URI}
		l.declared[key] = struct{}{}
		if last, known := l.lastSent[key]; !known || last != p {
			changed = append(changed, p)
		}
	}
	for key := range l.lastSent {
		if _, ok := l.declared[key]; !ok {
			changed = append(changed, v1alpha1.RouterProcedureLoad{Realm: key.Realm, Match: key.Match, URI: key.URI})
		}
	}
	now.Procedures = changed
	return now
}

// hasFirstWaiting reports whether the load update in line shows waiting calls for a procedure that had none when its load
// was last sent to the client.
func (l *loadStream) hasFirstWaiting(line v1alpha1.RouterLoad) bool {
	for _, p := range line.Procedures {
		if p.Waiting > 0 && l.lastSent[view.ProcedureKey{Realm: p.Realm, Match: p.Match, URI: p.URI}].Waiting == 0 {
			return true
		}
	}
	return false
}

// write sends line to the client and records its values as sent. If nothing has changed, it sends an empty line as a
// heartbeat.
func (l *loadStream) write(line v1alpha1.RouterLoad) error {
	l.lastWriteAt = time.Now()
	if !line.Complete && len(line.Procedures) == 0 {
		return l.out.empty()
	}
	for _, p := range line.Procedures {
		key := view.ProcedureKey{Realm: p.Realm, Match: p.Match, URI: p.URI}
		if _, ok := l.declared[key]; ok {
			l.lastSent[key] = p
		} else {
			delete(l.lastSent, key)
		}
	}
	text, err := json.Marshal(line)
	if err != nil {
		return err
	}
	return l.out.raw(append(text, '\n'))
}
