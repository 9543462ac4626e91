package ui

import (
	"bytes"
	"context"
	"crypto/rand"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/netio/httpserve"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

//go:embed assets
var embedded embed.FS

const (
	// writeTimeout is how long a write to a browser may stall before its event stream is closed.
	writeTimeout = 10 * time.Second
	// heartbeat is the interval at which an empty message is sent. A page that receives nothing for three intervals shows that
	// it is not live; see silenceLimit in assets/store.js.
	heartbeat = time.Second
	// messageInterval is the shortest time between two messages to a page. activityInterval is the interval at which updated
	// counters are sent if no other change triggers a message.
	messageInterval  = 40 * time.Millisecond
	activityInterval = 500 * time.Millisecond
)

// Server is an http.Handler that serves the page. The page uses only relative URLs, so it can be mounted at any path.
type Server struct {
	hub     *hub
	handler http.Handler
}

// New returns a Server that shows the cluster described by source. Call Close to stop it.
func New(source Source) *Server {
	s := &Server{hub: newHub(source)}
	assets, err := fs.Sub(embedded, "assets")
	if err != nil {
		panic(err) // the folder is embedded above
	}
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(assets))
	mux.HandleFunc("GET /events", s.events)
	mux.HandleFunc("POST /watch", s.watch)
	mux.HandleFunc("GET /procedure", s.procedure)
	mux.HandleFunc("GET /realms", func(w http.ResponseWriter, r *http.Request) {
		forward[v1alpha1.RouterRealms](s, w, r, "/v1/realms")
	})
	mux.HandleFunc("GET /realm", s.realm)
	mux.HandleFunc("GET /calls", s.calls)
	mux.HandleFunc("GET /series", s.series)
	s.handler = guard(http.NewCrossOriginProtection().Handler(mux))
	return s
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.handler.ServeHTTP(w, r) }

// Close ends the event streams of all open pages, and stops reading from the routers.
func (s *Server) Close() { s.hub.close() }

// guard sets the security headers that isolate the page from other sites. To prevent DNS rebinding, it refuses requests
// whose Host is neither an IP address nor localhost.
func guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		if host != "localhost" && net.ParseIP(trimBrackets(host)) == nil {
			http.Error(w, fmt.Sprintf("the host name %q is not allowed: open the page by IP address", host), http.StatusForbidden)
			return
		}
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "+
			"base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

func trimBrackets(host string) string {
	if len(host) > 1 && host[0] == '[' && host[len(host)-1] == ']' {
		return host[1 : len(host)-1]
	}
	return host
}

// events handles GET /events, which streams the cluster's changes to a browser as server-sent events.
func (s *Server) events(w http.ResponseWriter, r *http.Request) {
	p := newPage(rand.Text())
	if !s.hub.addPage(p) {
		http.Error(w, "the program is stopping", http.StatusServiceUnavailable)
		return
	}
	defer s.hub.removePage(p)
	w.Header().Set("Content-Type", "text/event-stream")
	write := func(text []byte) error { return httpserve.WriteAll(w, text, writeTimeout) }
	idle, activity := time.NewTicker(heartbeat), time.NewTicker(activityInterval)
	defer idle.Stop()
	defer activity.Stop()
	for first := true; ; {
		select {
		case <-r.Context().Done():
			return
		case <-p.ended:
			return
		case <-idle.C:
			if write([]byte("data: {}\n\n")) != nil {
				return
			}
			continue
		case <-activity.C:
		case <-p.woken:
		}
		m := s.hub.nextMessage(p)
		if m == nil {
			continue
		}
		if first {
			m.Page, first = p.id, false
		}
		line, err := json.Marshal(m)
		if err != nil || write(bytes.Join([][]byte{[]byte("data: "), line, []byte("\n\n")}, nil)) != nil {
			return
		}
		select { // pause, so that a burst of changes is sent as one message
		case <-r.Context().Done():
			return
		case <-time.After(messageInterval):
		}
	}
}

// watch handles POST /watch, with which a page reports its visible content. The routers are polled only for that content.
func (s *Server) watch(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Page string `json:"page"`
		visibleContent
	}
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 256<<10)).Decode(&body)
	switch {
	case err != nil:
		http.Error(w, "reading what is on the screen: "+err.Error(), http.StatusBadRequest)
	case max(len(body.Registrations), len(body.Procedures)) > v1alpha1.MaxRouterActivity:
		http.Error(w, fmt.Sprintf("at most %d procedures", v1alpha1.MaxRouterActivity), http.StatusBadRequest)
	case !s.hub.setVisibleContent(body.Page, body.visibleContent):
		http.Error(w, "the page has no stream of events", http.StatusNotFound)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// procedure handles GET /procedure. It responds with a procedure's callees, including their names, and its latest events.
func (s *Server) procedure(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	key := view.ProcedureKey{Realm: query.Get("realm"), Match: v1alpha1.MatchPolicy(query.Get("match")), URI: query.Get("uri")}
	path := "/v1/callees?" + url.Values{"realm": {key.Realm}, "match": {string(key.Match)}, "uri": {key.URI}}.Encode()
	callees, err := fetchFromPrimary[v1alpha1.RouterCallees](r.Context(), s.hub, path)
	if err != nil {
		fail(w, err)
		return
	}
	s.hub.mu.Lock()
	events := s.hub.journal.eventsOf(key, 50)
	s.hub.mu.Unlock()
	reply(w, map[string]any{"callees": callees, "events": events})
}

var errNoRouter = errors.New("no router is connected")

// fetchFromPrimary requests path from the router whose procedures and services the pages show.
func fetchFromPrimary[T any](ctx context.Context, h *hub, path string) (*T, error) {
	h.mu.Lock()
	p := h.primary
	h.mu.Unlock()
	if p == nil {
		return nil, errNoRouter
	}
	return fetch[T](ctx, p, path)
}

func forward[T any](s *Server, w http.ResponseWriter, r *http.Request, path string) {
	got, err := fetchFromPrimary[T](r.Context(), s.hub, path)
	if err != nil {
		fail(w, err)
		return
	}
	reply(w, got)
}

func fail(w http.ResponseWriter, err error) {
	code := http.StatusBadGateway
	if refused, ok := errors.AsType[*view.StatusError](err); ok {
		code = refused.Code
	}
	http.Error(w, err.Error(), code)
}

func reply(w http.ResponseWriter, what any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(what)
}
