package suite

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
)

// Stream is a stream of server-sent events.
type Stream struct {
	t      *testing.T
	lines  *bufio.Scanner
	Cancel context.CancelFunc
	LastID string
}

// Listen opens a stream of server-sent events. If lastID is not empty, the stream resumes after that event.
func (w *Web) Listen(path, lastID string) *Stream {
	w.T.Helper()
	ctx, cancel := context.WithCancel(w.T.Context())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, w.Base+path, nil)
	if err != nil {
		w.T.Fatal(err)
	}
	if lastID != "" {
		request.Header.Set("Last-Event-ID", lastID)
	}
	answer, err := w.Client.Do(request)
	if err != nil {
		w.T.Fatal(err)
	}
	w.T.Cleanup(func() {
		cancel()
		_ = answer.Body.Close()
	})
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != "text/event-stream" {
		w.T.Fatalf("opening the stream returned %s %v, want status 200 and text/event-stream", answer.Status, answer.Header)
	}
	return &Stream{t: w.T, lines: bufio.NewScanner(answer.Body), Cancel: cancel, LastID: lastID}
}

// next returns the topic and the first argument of the next event, or "" when the stream has ended.
func (s *Stream) next() (topic string, arg any) {
	s.t.Helper()
	for s.lines.Scan() {
		if id, ok := strings.CutPrefix(s.lines.Text(), "id: "); ok {
			s.LastID = id
		}
		data, ok := strings.CutPrefix(s.lines.Text(), "data: ")
		if !ok {
			continue
		}
		var event struct {
			Topic string
			Args  []any
		}
		if err := json.Unmarshal([]byte(data), &event); err != nil || len(event.Args) != 1 {
			s.t.Fatalf("event data = %q (error %v), want JSON with one argument", data, err)
		}
		return event.Topic, event.Args[0]
	}
	return "", nil
}

func (s *Stream) Want(topic string, arg any) {
	s.t.Helper()
	if gotTopic, got := s.next(); gotTopic != topic || got != arg {
		s.t.Fatalf("the event is %q %v, want %q %v", gotTopic, got, topic, arg)
	}
}

// Web sends HTTP requests to a replica.
type Web struct {
	T      *testing.T
	Client http.Client
	Base   string // Base is the realm's URL, in the form http://address/REALM/.
}

func NewWeb(t *testing.T, r *router.Router, realm string) *Web {
	client := http.Client{Transport: &http.Transport{}, Timeout: Patience}
	t.Cleanup(client.CloseIdleConnections)
	return &Web{T: t, Client: client, Base: "http://" + r.Address() + "/" + realm + "/"}
}

// Reply is an HTTP response. Text is its body, and Body is the same decoded as a JSON object.
type Reply struct {
	Status int
	Header http.Header
	Body   map[string]any
	Text   string
}

func (r *Reply) Err() string {
	uri, _ := r.Body["error"].(string)
	return uri
}

// Send sends a request. Headers are "Name: value".
func (w *Web) Send(method, path, body string, headers ...string) *Reply {
	w.T.Helper()
	request, err := http.NewRequestWithContext(w.T.Context(), method, w.Base+path, strings.NewReader(body))
	if err != nil {
		w.T.Fatal(err)
	}
	for _, h := range headers {
		if name, value, ok := strings.Cut(h, ": "); ok {
			request.Header.Set(name, value)
		}
	}
	answer, err := w.Client.Do(request)
	if err != nil {
		w.T.Fatal(err)
	}
	defer answer.Body.Close()
	raw, err := io.ReadAll(answer.Body)
	if err != nil {
		w.T.Fatal(err)
	}
	r := &Reply{Status: answer.StatusCode, Header: answer.Header, Text: string(raw)}
	_ = json.Unmarshal(raw, &r.Body)
	return r
}

func (w *Web) Post(path, body string, headers ...string) *Reply {
	w.T.Helper()
	return w.Send(http.MethodPost, path, body, headers...)
}
