package admin

import (
	"encoding/json"
	"net/http"
	"reflect"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/base/httpwrite"
)

const (
	// coalesce is the shortest time between two lines of a stream.
	coalesce = 50 * time.Millisecond
	// heartbeat is how often a stream without changes gets an empty line.
	heartbeat = 5 * time.Second
	// writeTimeout is how long a client may read nothing before its stream is closed.
	writeTimeout = 10 * time.Second
)

// state serves GET /v1/state (see v1alpha1.RouterState).
func (s *Server) state(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	out := &lines{w: w}
	wanted := func(ProcedureKey) bool { return true }
	switch r.URL.Query().Get("procedures") {
	case "declared":
		wanted = s.cfg.Source.Declared
	case "none":
		wanted = nil
	}
	if r.URL.Query().Get("watch") != "true" {
		_ = out.write(s.everything(wanted))
		return
	}
	changes := s.watch.add(wanted) // before the first line is written, so that no change is missed
	defer s.watch.remove(changes)
	first := s.everything(wanted)
	if out.write(first) != nil {
		return
	}
	s.follow(r, out, changes, first.Router)
}

// follow writes a line for each change, until the client disconnects or stops reading.
func (s *Server) follow(r *http.Request, out *lines, changes *watcher, last *v1alpha1.RouterReplicaState) {
	idle := time.NewTicker(heartbeat)
	defer idle.Stop()
	for {
		select {
		case <-r.Context().Done():
			return
		case <-idle.C:
			if out.empty() != nil {
				return
			}
			continue
		case <-changes.wake:
		}
		began := time.Now()
		if line := s.difference(changes, last); line != nil {
			if line.Router != nil {
				last = line.Router
			}
			if out.write(line) != nil {
				return
			}
			idle.Reset(heartbeat)
		}
		select { // the first change is reported at once, and those that follow it together
		case <-r.Context().Done():
			return
		case <-time.After(pauseAfter(time.Since(began))):
		}
	}
}

// pauseAfter returns how long changes are gathered after a line that took some time. A line has all callees of a
// changed procedure. While thousands of them come or go, the stream must leave the processor to the clients.
func pauseAfter(took time.Duration) time.Duration {
	const idleFactor = 20
	return min(max(coalesce, idleFactor*took), maxPause)
}

// maxPause bounds how late the state stream reports a change.
const maxPause = 500 * time.Millisecond

// everything returns the state of the replica and of all wanted procedures.
func (s *Server) everything(wanted func(ProcedureKey) bool) *v1alpha1.RouterState {
	replica := s.cfg.Source.State()
	state := &v1alpha1.RouterState{Complete: true, Router: &replica}
	if wanted == nil {
		return state
	}
	state.Services = s.allServices()
	for procedure := range s.cfg.Source.Procedures {
		if wanted(ProcedureKey{Realm: procedure.Realm, Match: procedure.Match, URI: procedure.URI}) {
			state.Procedures = append(state.Procedures, procedure)
		}
	}
	return state
}

// difference returns the changes since last, or nil when there are none.
func (s *Server) difference(changes *watcher, last *v1alpha1.RouterReplicaState) *v1alpha1.RouterState {
	replica, procedures := changes.take()
	state := &v1alpha1.RouterState{Services: s.changedServices(changes, procedures)}
	for key, since := range procedures {
		procedure := s.cfg.Source.Procedure(key)
		procedure.ChangedAgo = time.Since(since).Microseconds()
		state.Procedures = append(state.Procedures, procedure)
	}
	if replica {
		if now := s.cfg.Source.State(); !reflect.DeepEqual(&now, last) {
			state.Router = &now
		}
	}
	if state.Router == nil && len(state.Procedures) == 0 && len(state.Services) == 0 {
		return nil
	}
	return state
}

// lines writes lines of JSON, each with a deadline.
type lines struct{ w http.ResponseWriter }

func (l *lines) write(state *v1alpha1.RouterState) error {
	line, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return l.raw(append(line, '\n'))
}

func (l *lines) empty() error { return l.raw([]byte{'\n'}) }

func (l *lines) raw(line []byte) error { return httpwrite.All(l.w, line, writeTimeout) }
