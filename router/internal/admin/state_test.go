package admin

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// The state stream reports the first change at once, and merges the changes that follow within coalesceInterval into one line.
func TestStateStreamReportsTheFirstChangeAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{Source: source{}, Logger: slog.New(slog.DiscardHandler)})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		w := &streamWriter{header: http.Header{}, began: time.Now(), t: t}
		go s.state(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/state?watch=true", strings.NewReader("")))
		time.Sleep(time.Second)
		synctest.Wait()
		if lines := w.take(); len(lines) != 1 || !lines[0].Complete {
			t.Fatalf("the stream begins with %+v, want one complete line", lines)
		}
		for _, name := range []string{"a", "b", "c"} {
			s.Changed(view.ProcedureKey{Realm: "realm1", Match: "exact", URI: "com.example." + name})
			synctest.Wait()
		}
		time.Sleep(time.Second)
		synctest.Wait()
		lines := w.take()
		if len(lines) != 2 || lines[0].after != time.Second || len(lines[0].Procedures) != 1 || lines[1].after != time.Second+coalesceInterval || len(lines[1].Procedures) != 2 {
			t.Errorf("lines = %+v, want one procedure at 1s and two more after coalesceInterval", lines)
		}
	})
}

func TestStateStreamReportsTheEmptyPrefix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{Source: source{}, Logger: slog.New(slog.DiscardHandler)})
		w := &streamWriter{header: http.Header{}, began: time.Now(), t: t}
		go s.state(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/state?watch=true", nil))
		synctest.Wait()
		s.Changed(view.ProcedureKey{Realm: "realm1", Match: "prefix"})
		synctest.Wait()
		if lines := w.take(); len(lines) != 2 || len(lines[1].Procedures) != 1 {
			t.Errorf("lines = %+v, want two, the second with one procedure", lines)
		}
	})
}

func TestFiguresOfRegistrations(t *testing.T) {
	for query, want := range map[string]int{
		"?registrations=1,9007199254740992": 200, "?registrations=7&callees=true": 200, "?registrations=": 200,
		"?registrations=com.example.a": 400, "?registrations=1,": 400, "?registrations=" + strings.Repeat("1,", 200) + "1": 400,
	} {
		if code, body := request(t, server(source{}, nil), "/v1/figures"+query, ""); code != want {
			t.Errorf("%s: %d %q, want %d", query, code, body, want)
		}
	}
}
