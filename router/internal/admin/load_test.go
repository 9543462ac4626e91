package admin

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// loadSource is a source whose load is set by the test.
type loadSource struct {
	source
	mu   sync.Mutex
	load []v1alpha1.RouterProcedureLoad
}

func (l *loadSource) set(load ...v1alpha1.RouterProcedureLoad) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.load = load
}

func (l *loadSource) Load() v1alpha1.RouterLoad {
	l.mu.Lock()
	defer l.mu.Unlock()
	return v1alpha1.RouterLoad{Complete: true, Replica: "wamp-0", Procedures: append([]v1alpha1.RouterProcedureLoad(nil), l.load...)}
}

// writtenLine is a line of a stream, with the time from the start of the stream until the line was written.
type writtenLine struct {
	v1alpha1.RouterLoad
	empty bool
	after time.Duration
}

// streamWriter is an http.ResponseWriter that records the lines of a stream.
type streamWriter struct {
	header http.Header
	began  time.Time
	mu     sync.Mutex
	lines  []writtenLine
	t      *testing.T
}

func (w *streamWriter) Header() http.Header              { return w.header }
func (w *streamWriter) WriteHeader(int)                  {}
func (w *streamWriter) Flush()                           {}
func (w *streamWriter) SetWriteDeadline(time.Time) error { return nil }
func (w *streamWriter) Write(text []byte) (int, error) {
	line := writtenLine{after: time.Since(w.began), empty: string(text) == "\n"}
	if !line.empty {
		if err := json.Unmarshal(text, &line.RouterLoad); err != nil {
			w.t.Errorf("decoding the line %q: %v", text, err)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lines = append(w.lines, line)
	return len(text), nil
}

func (w *streamWriter) take() []writtenLine {
	w.mu.Lock()
	defer w.mu.Unlock()
	lines := w.lines
	w.lines = nil
	return lines
}

// The load stream reports the first waiting call at once, and other changes once a second. A removed procedure is reported with zero
// load.
func TestLoadStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		src := &loadSource{}
		idle := v1alpha1.RouterProcedureLoad{Realm: "realm1", URI: "com.example.a", Match: v1alpha1.MatchExact}
		src.set(idle)
		s := New(Config{Source: src, Logger: slog.New(slog.DiscardHandler)})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		w := &streamWriter{header: http.Header{}, began: time.Now(), t: t}
		go s.load(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/load?watch=true", strings.NewReader("")))
		next := func(d time.Duration) []writtenLine {
			time.Sleep(d)
			synctest.Wait()
			return w.take()
		}

		lines := next(300 * time.Millisecond)
		if len(lines) != 1 || !lines[0].Complete || lines[0].after != 0 || len(lines[0].Procedures) != 1 || lines[0].Procedures[0] != idle {
			t.Fatalf("the stream begins with %+v, want one complete line with the idle procedure at once", lines)
		}

		waiting := idle
		waiting.Waiting = 1
		src.set(waiting)
		s.CallHeld()
		lines = next(0)
		if len(lines) != 1 || lines[0].Complete || lines[0].after != 300*time.Millisecond || lines[0].Procedures[0].Waiting != 1 {
			t.Fatalf("lines after the first waiting call = %+v, want one partial line at 300ms with 1 waiting call", lines)
		}

		// Further waiting calls do not each cause a line.
		for range 10 {
			waiting.Waiting++
			src.set(waiting)
			s.CallHeld()
		}
		lines = next(time.Second)
		if len(lines) != 1 || lines[0].after != time.Second || lines[0].Procedures[0].Waiting != 11 {
			t.Fatalf("lines after further calls = %+v, want one line at 1s with 11 waiting calls", lines)
		}

		src.set()
		lines = next(time.Second)
		if len(lines) != 1 || len(lines[0].Procedures) != 1 || lines[0].Procedures[0] != idle {
			t.Fatalf("lines after the procedure was removed = %+v, want one line with zero load", lines)
		}
		lines = next(heartbeat + time.Second)
		if len(lines) != 1 || !lines[0].empty {
			t.Fatalf("lines without any change = %+v, want one empty heartbeat", lines)
		}
	})
}
