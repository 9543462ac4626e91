package admin

import (
	"encoding/json"
	"net/http"
	"reflect"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/netio/httpserve"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// coalesceInterval is the shortest time between two JSON lines of a streamed response, such as that of /v1/state.
	coalesceInterval = 50 * time.Millisecond
	// heartbeat is how often a stream without changes gets an empty line.
	heartbeat = 5 * time.Second
	// writeTimeout is how long a client may read nothing before its stream is closed.
	writeTimeout = 10 * time.Second
)

// state serves GET /v1/state (see v1alpha1.RouterState).
func (s *Server) state(w http.ResponseWriter, r *http.Request) {
	selection, err := view.ParseSelection(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	out := &lineWriter{w: w}
	scope := s.stateFilterOf(r.URL.Query().Get("procedures"), selection)
	if r.URL.Query().Get("watch") != "true" {
		_ = out.write(s.fullState(scope))
		return
	}
	// Subscribe to changes before the initial state is written, so that no change is missed.
	changes := s.stateWatchers.add(scope.wanted)
	defer s.stateWatchers.remove(changes)
	first := s.fullState(scope)
	if out.write(first) != nil {
		return
	}
	s.streamChanges(r, out, changes, scope, first.Router)
}

// stateFilter selects the parts of the state that a request to /v1/state receives.
type stateFilter struct {
	// wanted reports whether the response includes a procedure. If it is nil, no procedure is included.
	wanted func(view.ProcedureKey) bool
	// selection is the request's filter, which allows reading only the matching procedures. It is nil if all procedures must
	// be read.
	selection *view.Selection
	totals    bool
}

func (s *Server) stateFilterOf(procedures string, selection *view.Selection) stateFilter {
	out := stateFilter{totals: selection != nil}
	switch {
	case procedures == "none":
	case out.totals:
		out.selection = selection
		out.wanted = func(key view.ProcedureKey) bool {
			named := selection.URI != "" && key.URI == selection.URI
			return named || s.cfg.Lister.IsDeclared(key)
		}
	case procedures == "declared":
		out.wanted = s.cfg.Source.Declared
		out.selection = &view.Selection{}
	default:
		out.wanted = func(view.ProcedureKey) bool { return true }
	}
	return out
}

// streamChanges writes a line for each change, until the client disconnects or stops reading.
func (s *Server) streamChanges(r *http.Request, out *lineWriter, changes *watcher, scope stateFilter, last *v1alpha1.RouterReplicaState) {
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
			next := s.withTotals(line, scope, last)
			if next.Router != nil {
				last = next.Router
			}
			if out.write(next) != nil {
				return
			}
			idle.Reset(heartbeat)
		}
		select { // report the first change at once, and batch the following ones
		case <-r.Context().Done():
			return
		case <-time.After(pauseAfter(time.Since(began))):
		}
	}
}

// withTotals adds the router's total counts of procedures and registrations to line, if the request has asked for them. If
// the router has loaded a new configuration snapshot, it returns the full state instead, because the snapshot affects which
// procedures are selected.
func (s *Server) withTotals(line *v1alpha1.RouterState, scope stateFilter, last *v1alpha1.RouterReplicaState) *view.State {
	switch {
	case !scope.totals || line.Router == nil:
		return &view.State{RouterState: *line}
	case line.Router.Documents.Hash != last.Documents.Hash:
		return s.fullState(scope)
	}
	return &view.State{RouterState: *line, Totals: s.cfg.Lister.Totals()}
}

// pauseAfter returns how long the state stream batches changes, given the time that its previous line took. A line lists all
// callees of a changed procedure. Without the pause, the stream would take CPU time from the clients while thousands of
// callees join or leave.
func pauseAfter(took time.Duration) time.Duration {
	const idleFactor = 20
	return min(max(coalesceInterval, idleFactor*took), maxPause)
}

// maxPause bounds how late the state stream reports a change.
const maxPause = 500 * time.Millisecond

// fullState returns the state of the router and of all procedures that scope selects.
func (s *Server) fullState(scope stateFilter) *view.State {
	replica := s.cfg.Source.State()
	state := &view.State{Complete: true, Router: &replica}
	if scope.totals {
		state.Totals = s.cfg.Lister.Totals()
	}
	if scope.wanted == nil {
		return state
	}
	if scope.selection == nil || scope.selection.After == (view.Cursor{}) {
		state.Services = s.allServices()
	}
	if scope.selection != nil {
		s.addSelected(state, scope)
		return state
	}
	for procedure := range s.cfg.Source.Procedures {
		if scope.wanted(view.KeyOf(&procedure)) {
			state.Procedures = append(state.Procedures, procedure)
		}
	}
	return state
}

// addSelected adds the procedures of scope.selection to state, without reading any other procedure.
func (s *Server) addSelected(state *view.State, scope stateFilter) {
	keys, totals := s.cfg.Lister.Select(*scope.selection)
	if scope.totals {
		state.Totals = totals
	}
	for _, key := range keys {
		if !scope.totals && !scope.wanted(key) {
			continue
		}
		procedure := s.cfg.Source.Procedure(key)
		if len(procedure.Callees) > 0 {
			state.Procedures = append(state.Procedures, procedure)
		}
	}
}

// difference returns the next line of a state stream, with the changes since the previous line, or nil if there are none.
// The argument last is the router's own state as it was last sent.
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

// lineWriter writes lines of JSON to an HTTP response, each with a write deadline.
type lineWriter struct{ w http.ResponseWriter }

func (l *lineWriter) write(state *view.State) error {
	line, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return l.raw(append(line, '\n'))
}

func (l *lineWriter) empty() error { return l.raw([]byte{'\n'}) }

func (l *lineWriter) raw(line []byte) error { return httpserve.WriteAll(l.w, line, writeTimeout) }
