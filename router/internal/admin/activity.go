package admin

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// activity serves GET /v1/activity (see v1alpha1.RouterActivity).
func (s *Server) activity(w http.ResponseWriter, r *http.Request) {
	if registrations, ok := registrationsFromQuery(w, r); ok {
		writeJSON(w, s.cfg.Source.Activity(registrations))
	}
}

// registrationsFromQuery parses the ids in the query parameter "registrations". If they are invalid, it responds with status 400
// and returns false.
func registrationsFromQuery(w http.ResponseWriter, r *http.Request) (ids []uint64, ok bool) {
	text := r.URL.Query().Get("registrations")
	if text == "" {
		return nil, true
	}
	for id := range strings.SplitSeq(text, ",") {
		n, err := strconv.ParseUint(id, 10, 64)
		if err != nil {
			http.Error(w, fmt.Sprintf("registrations: %q is not the id of a registration", id), http.StatusBadRequest)
			return nil, false
		}
		if ids = append(ids, n); len(ids) > v1alpha1.MaxRouterActivity {
			http.Error(w, fmt.Sprintf("registrations: at most %d", v1alpha1.MaxRouterActivity), http.StatusBadRequest)
			return nil, false
		}
	}
	return ids, true
}

// realms serves GET /v1/realms (see v1alpha1.RouterRealms).
func (s *Server) realms(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, v1alpha1.RouterRealms{Realms: s.cfg.Source.Realms()})
}

// realm serves GET /v1/realm (see v1alpha1.RouterRealm).
func (s *Server) realm(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	realm, served := s.cfg.Source.Realm(query.Get("realm"), query.Get("match"))
	if !served {
		http.Error(w, fmt.Sprintf("realm %q is not served: see /v1/realms", query.Get("realm")), http.StatusNotFound)
		return
	}
	writeJSON(w, realm)
}
