package admin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/netio/httpserve"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// withAccessCheck wraps serve in a check of the bearer token. Without a token, it checks the Host header too, because a
// website can point its own name at 127.0.0.1, and so read the port through a browser on the router's machine.
func (s *Server) withAccessCheck(serve http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := s.authorized(r); err != nil {
			w.Header().Set("WWW-Authenticate", "Bearer")
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		if s.cfg.Token == nil && !httpserve.HostAllowed(r.Host) {
			http.Error(w, fmt.Sprintf("the host name %q is not allowed: use the IP address", r.Host), http.StatusForbidden)
			return
		}
		serve(w, r)
	}
}

// links serves GET /v1/links (see v1alpha1.RouterLinks).
func (s *Server) links(w http.ResponseWriter, _ *http.Request) { writeJSON(w, s.cfg.Source.Links()) }

// callees serves GET /v1/callees (see v1alpha1.RouterCallees).
func (s *Server) callees(w http.ResponseWriter, r *http.Request) {
	if key, ok := procedureFromQuery(w, r); ok {
		writeJSON(w, s.cfg.Source.Callees(key))
	}
}

// serveCallStats serves GET /v1/figures (see v1alpha1.RouterFigures). The query registrations=ID,ID,… selects up to
// v1alpha1.MaxRouterActivity procedures, and omits their load. callees=true then adds the statistics of each callee.
func (s *Server) serveCallStats(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Has("registrations") {
		if ids, ok := registrationsFromQuery(w, r); ok {
			writeJSON(w, s.cfg.Source.FiguresOf(ids, r.URL.Query().Get("callees") == "true"))
		}
		return
	}
	if len(r.URL.Query()) == 0 {
		writeJSON(w, s.cfg.Source.Figures(nil))
		return
	}
	if key, ok := procedureFromQuery(w, r); ok {
		writeJSON(w, s.cfg.Source.Figures(&key))
	}
}

// procedureFromQuery returns the procedure that the request's query names. If the query is invalid, it responds with status 400 and
// returns false.
func procedureFromQuery(w http.ResponseWriter, r *http.Request) (key view.ProcedureKey, ok bool) {
	query := r.URL.Query()
	key = view.ProcedureKey{Realm: query.Get("realm"), URI: query.Get("uri"), Match: v1alpha1.MatchPolicy(query.Get("match"))}
	switch key.Match {
	case "":
		key.Match = v1alpha1.MatchExact
	case v1alpha1.MatchExact, v1alpha1.MatchPrefix, v1alpha1.MatchWildcard:
	default:
		http.Error(w, "match is none of exact, prefix, wildcard", http.StatusBadRequest)
		return key, false
	}
	if key.Realm == "" || key.URI == "" && key.Match != v1alpha1.MatchPrefix {
		http.Error(w, "name the procedure: "+r.URL.Path+"?realm=REALM&uri=URI&match=exact", http.StatusBadRequest)
		return key, false
	}
	return key, true
}

func writeJSON(w http.ResponseWriter, what any) {
	body, err := json.Marshal(what)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	// A slow client must not occupy the connection forever.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(body, '\n'))
}
