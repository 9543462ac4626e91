package admin

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

type source struct{ missing, notServing []string }

func (s source) State() v1alpha1.RouterReplicaState {
	return v1alpha1.RouterReplicaState{Replica: "wamp-0"}
}
func (s source) Missing() []string                                   { return s.missing }
func (s source) NotServing() []string                                { return s.notServing }
func (s source) Procedures(func(v1alpha1.RouterProcedureState) bool) {}
func (s source) Procedure(key view.ProcedureKey) v1alpha1.RouterProcedureState {
	return v1alpha1.RouterProcedureState{Realm: key.Realm, Match: key.Match, URI: key.URI}
}

func (source) Declared(view.ProcedureKey) bool { return false }

func (source) Activity([]uint64) v1alpha1.RouterActivity {
	return v1alpha1.RouterActivity{Replica: "wamp-0"}
}
func (source) Realms() []string { return []string{"realm1"} }
func (source) Realm(realm, _ string) (v1alpha1.RouterRealm, bool) {
	return v1alpha1.RouterRealm{Realm: realm}, realm == "realm1"
}

func (s source) Links() v1alpha1.RouterLinks { return v1alpha1.RouterLinks{Replica: "wamp-0"} }
func (s source) Callees(key view.ProcedureKey) v1alpha1.RouterCallees {
	return v1alpha1.RouterCallees{RouterProcedureState: s.Procedure(key)}
}

func (source) Load() v1alpha1.RouterLoad { return v1alpha1.RouterLoad{Replica: "wamp-0"} }

func (source) Figures(of *view.ProcedureKey) v1alpha1.RouterFigures {
	out := v1alpha1.RouterFigures{Replica: "wamp-0"}
	if of != nil {
		out.Procedures = []v1alpha1.RouterProcedureFigures{{Realm: of.Realm, URI: of.URI, Match: of.Match}}
	}
	return out
}

func (source) FiguresOf([]uint64, bool) v1alpha1.RouterFigures {
	return v1alpha1.RouterFigures{Replica: "wamp-0"}
}

func (source) ServiceKeys() []ServiceKey                           { return nil }
func (source) Services([]ServiceKey) []v1alpha1.RouterServiceState { return nil }
func (source) ServiceOf(view.ProcedureKey) (ServiceKey, bool)      { return ServiceKey{}, false }
func (source) Followers(ServiceKey) []view.ProcedureKey            { return nil }

func server(s source, token func() (string, error)) *Server {
	return New(Config{Source: s, Gatherer: prometheus.NewRegistry(), Token: token, Logger: slog.New(slog.DiscardHandler)})
}

func request(t *testing.T, s *Server, path, authorization string) (code int, body string) {
	t.Helper()
	web := httptest.NewServer(s.http.Handler)
	defer web.Close()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, web.URL+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	if authorization != "" {
		r.Header.Set("Authorization", authorization)
	}
	response, err := web.Client().Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(content)
}

func TestReadyzSaysWhatIsMissing(t *testing.T) {
	code, body := request(t, server(source{missing: []string{"this", "that"}}, nil), "/readyz", "")
	if code != http.StatusServiceUnavailable || body != "not ready:\n- this\n- that\n" {
		t.Errorf("/readyz = %d %q, want 503 with both reasons", code, body)
	}
	if code, body := request(t, server(source{missing: []string{"this"}}, nil), "/servingz", ""); code != http.StatusOK || body != "ok\n" {
		t.Errorf("/servingz of a router that serves but is not ready = %d %q, want 200 ok", code, body)
	}
	if code, body := request(t, server(source{notServing: []string{"that"}}, nil), "/servingz", ""); code != http.StatusServiceUnavailable || body != "not serving:\n- that\n" {
		t.Errorf("/servingz of a router that does not serve = %d %q, want 503 with the reason", code, body)
	}
}

func TestStateAsksForTheToken(t *testing.T) {
	token := func() (string, error) { return "secret", nil }
	for authorization, want := range map[string]int{
		"": 401, "Bearer": 401, "Bearer ": 401, "Bearer wrong": 401, "secret": 401, "Basic secret": 401, "Bearer secret": 200,
	} {
		for _, path := range []string{"/v1/state", "/v1/links", "/v1/callees?realm=realm1&uri=com.example.a",
			"/v1/load", "/v1/figures", "/v1/activity", "/v1/realms", "/v1/realm?realm=realm1"} {
			if code, _ := request(t, server(source{}, token), path, authorization); code != want {
				t.Errorf("%s with %q: %d, want %d", path, authorization, code, want)
			}
		}
	}
	broken := server(source{}, func() (string, error) { return "", errors.New("no such file") })
	if code, _ := request(t, broken, "/v1/state", "Bearer "); code != 401 {
		t.Errorf("status with an unreadable token file = %d, want 401", code)
	}
	if code, body := request(t, server(source{}, nil), "/v1/state", ""); code != 200 || !strings.Contains(body, `"replica":"wamp-0"`) {
		t.Errorf("/v1/state without a configured token = %d %q, want 200 with the replica's name", code, body)
	}
}

// /v1/callees requires a realm and a URI. The match policy defaults to exact.
func TestStateWithoutATokenIsForLoopback(t *testing.T) {
	for _, c := range []struct {
		peer, host string
		want       int
	}{
		{"127.0.0.1:1", "localhost:9090", http.StatusOK},
		{"[::1]:1", "[::1]:9090", http.StatusOK},
		{"10.0.0.1:1", "localhost:9090", http.StatusUnauthorized},
		{"unknown", "localhost:9090", http.StatusUnauthorized},
		{"127.0.0.1:1", "site.example:9090", http.StatusForbidden},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.host+"/v1/realms", http.NoBody)
		r.RemoteAddr = c.peer
		answer := httptest.NewRecorder()
		server(source{}, nil).http.Handler.ServeHTTP(answer, r)
		if answer.Code != c.want {
			t.Errorf("%+v: got %d %q", c, answer.Code, answer.Body)
		}
	}
}

func TestCalleesAskForAProcedure(t *testing.T) {
	for query, want := range map[string]int{
		"": 400, "?realm=realm1": 400, "?uri=com.example.a": 400, "?realm=realm1&uri=com.example.a&match=regex": 400,
		"?realm=realm1&uri=com.example.a": 200, "?realm=realm1&uri=com.example.&match=prefix": 200,
	} {
		code, body := request(t, server(source{}, nil), "/v1/callees"+query, "")
		if code != want || code == 200 && !strings.Contains(query, "match") && !strings.Contains(body, `"match":"exact"`) {
			t.Errorf("%s: %d %q, want %d", query, code, body, want)
		}
	}
}

func TestProfilesAreOffUnlessAskedFor(t *testing.T) {
	if code, _ := request(t, server(source{}, nil), "/debug/pprof/", ""); code != http.StatusNotFound {
		t.Errorf("status of /debug/pprof/ = %d, want 404", code)
	}
}

func TestProfilesAskForTheToken(t *testing.T) {
	token := func() (string, error) { return "secret", nil }
	s := New(Config{Source: source{}, Gatherer: prometheus.NewRegistry(), Token: token, Pprof: true, Logger: slog.New(slog.DiscardHandler)})
	for _, path := range []string{"/debug/pprof/", "/debug/pprof/heap", "/debug/pprof/cmdline", "/debug/pprof/symbol", "/debug/pprof/profile?seconds=1", "/debug/pprof/trace?seconds=1"} {
		if code, _ := request(t, s, path, ""); code != http.StatusUnauthorized {
			t.Errorf("status of %s without the token = %d, want 401", path, code)
		}
	}
	if code, body := request(t, s, "/debug/pprof/", "Bearer secret"); code != http.StatusOK || !strings.Contains(body, "goroutine") {
		t.Errorf("/debug/pprof/ with the token = %d %q, want 200 with the list of profiles", code, body)
	}
}

// Any number of changes wake an unread stream only once, and are merged into one update.
func TestChangesCoalesce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w watchers
		w.changed(source{}, view.ProcedureKey{Realm: "realm1", URI: "com.example.before"})
		one := w.add(func(view.ProcedureKey) bool { return true })
		defer w.remove(one)
		for range 1000 {
			w.changed(source{}, view.ProcedureKey{Realm: "realm1", URI: "com.example.a"})
			w.changed(source{}, view.ProcedureKey{})
		}
		<-one.wake
		replica, procedures := one.take()
		if !replica || len(procedures) != 1 || procedures[view.ProcedureKey{Realm: "realm1", URI: "com.example.a"}].IsZero() {
			t.Errorf("take() = %v, %v, want true and only com.example.a", replica, procedures)
		}
		select {
		case <-one.wake:
			t.Error("the watcher was woken twice, want once")
		default:
		}
		if replica, procedures := one.take(); replica || len(procedures) > 0 {
			t.Error("the second take() returned changes, want none")
		}
	})
}
