package http_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// wantReply checks that a response has the given status and the JSON body want.
func wantReply(t *testing.T, r *suite.Reply, status int, want string) {
	t.Helper()
	var wanted map[string]any
	if err := json.Unmarshal([]byte(want), &wanted); err != nil {
		t.Fatal(err)
	}
	if r.Status != status || !reflect.DeepEqual(r.Body, wanted) {
		t.Errorf("the answer is %d %s, want %d %s", r.Status, r.Text, status, want)
	}
}

// registerExamples registers procedures like those of the examples for the HTTP bridge of Crossbar.io.
func registerExamples(t *testing.T, c *wamptest.Client) {
	t.Helper()
	register := func(uri string, answer func(m *wamptest.Message)) {
		if _, err := c.Register(uri, nil, answer); err != nil {
			t.Fatal(err)
		}
	}
	register("com.example.add", func(m *wamptest.Message) {
		sum := int64(0)
		for _, v := range m.Args {
			n, _ := v.(int64)
			sum += n
		}
		c.Yield(m, sum)
	})
	register("com.example.echo", func(m *wamptest.Message) {
		_ = c.Send(&wamp.Message{Type: wamp.Yield, Request: m.Request, Payload: wamp.MustPayload(wamp.MessagePack, m.Args, m.Kwargs)})
	})
	register("com.example.trace", func(m *wamptest.Message) { c.Yield(m, wamptest.Details(m)["traceparent"]) })
	register("com.example.fail", func(m *wamptest.Message) { c.Fail(m, fmt.Sprint(m.Args[0]), m.Args[1:]...) })
}

// Scripts for Crossbar.io's HTTP bridge get the answers that they are written for.
func TestRequestsForCrossbar(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		registerExamples(t, suite.Join(t, dev, 1))
		w := suite.NewWeb(t, dev.Routers[0], "realm1")
		const asJSON = "Content-Type: application/json"
		wantReply(t, w.Post("call", `{"procedure": "com.example.add", "args": [2, 3]}`, asJSON), 200, `{"args": [5]}`)
		wantReply(t, w.Post("call", `{"procedure": "com.example.echo", "args": [1, "ü"], "kwargs": {"a": null}}`, asJSON), 200, `{"args": [1, "ü"], "kwargs": {"a": null}}`)
		wantReply(t, w.Post("call", `{"procedure": "com.example.echo", "kwargs": {"a": 1}}`, asJSON), 200, `{"kwargs": {"a": 1}}`)
		wantReply(t, w.Post("call", `{"procedure": "com.example.echo"}`, asJSON), 200, `{"args": [null]}`)
		wantReply(t, w.Post("call", `{"procedure": "com.example.fail", "args": ["com.myapp.error.mixed_case", "hello", "HELLO"]}`, asJSON),
			200, `{"error": "com.myapp.error.mixed_case", "args": ["hello", "HELLO"], "kwargs": {}}`)
		if r := w.Post("call", `{"procedur": "com.example.add"}`, asJSON); r.Status != 400 || !strings.Contains(r.Text, `write {\"procedure\": `) {
			t.Errorf("a misspelled field is answered with %d %s, want 400 that suggests the correct field", r.Status, r.Text)
		}
		if r := w.Post("call", `{"procedure": "com.example.absent"}`, asJSON); r.Status != 200 || r.Err() != wamp.ErrNoSuchProcedure {
			t.Errorf("a call without a callee ends with %d %s, want 200 with no_such_procedure", r.Status, r.Text)
		}

		events := suite.Join(t, dev, 2).Listen("com.example.topic", nil)
		r := w.Post("publish", `{"topic": "com.example.topic", "args": ["Hello", 23], "kwargs": {"k": true}, "options": {"exclude": [1]}}`, asJSON+"; charset=UTF-8")
		if id, _ := r.Body["id"].(float64); r.Status != 200 || id < 1 {
			t.Errorf("a publication is answered with %d %s, want 200 with an ID", r.Status, r.Text)
		}
		if m := wamptest.Receive(t, events); len(m.Args) != 2 || m.Args[0] != "Hello" || m.Kwargs["k"] != true {
			t.Errorf("the event has %v %v, want the published arguments", m.Args, m.Kwargs)
		}

		for body, status := range map[string]int{"": 400, "{}": 400, "sometext": 400, "[{},{}]": 400, "{\"procedure\": \"\xe9\"}": 400} {
			if r := w.Post("call", body, asJSON); r.Status != status || r.Err() != wamp.ErrInvalidArgument {
				t.Errorf("%q is answered with %d %s, want %d with invalid_argument", body, r.Status, r.Text, status)
			}
		}
	})
}

// A request with the URI in its path needs only the arguments in its body, and its errors have an HTTP error status.
func TestRequestsWithTheURIInThePath(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		registerExamples(t, suite.Join(t, dev, 1))
		w := suite.NewWeb(t, dev.Routers[0], "realm1")
		const form = "Content-Type: application/x-www-form-urlencoded" // curl -d sends this content type.
		wantReply(t, w.Post("call/com.example.add", "[1,2]", form), 200, `{"args": [3]}`)
		wantReply(t, w.Post("call/com.example.add", ""), 200, `{"args": [0]}`)
		wantReply(t, w.Post("call/com.example.echo", `{"args": [9007199254740993, "\u0000AQI="], "options": {"timeout": 60000}}`), 200, `{"args": [9007199254740993, "\u0000AQI="]}`)
		wantReply(t, w.Post("call/com.example.trace", `{"options": {"timeout": 60000}}`, "Traceparent: 00-0af7-b7ad-01"), 200, `{"args": ["00-0af7-b7ad-01"]}`)
		for error, status := range map[string]int{
			"com.myapp.error.reserved": 422, "wamp.error.runtime_error": 500, wamp.ErrInvalidArgument: 400, wamp.ErrCanceled: 502,
		} {
			wantReply(t, w.Post("call/com.example.fail", `["`+error+`", 1]`), status, `{"error": "`+error+`", "args": [1], "kwargs": {}}`)
		}
		if r := w.Post("publish/com.example.topic", `["x"]`); r.Status != 200 || r.Body["id"] == nil {
			t.Errorf("a publication is answered with %d %s, want 200 with an ID", r.Status, r.Text)
		}
		// An HTTP request does not count as a session in the meta API.
		wantReply(t, w.Post("call/wamp.session.count", ""), 200, `{"args": [1]}`)

		for _, c := range []struct {
			method, path, body, header string
			status                     int
			uri, text                  string
		}{
			{"POST", "call/com.example.absent", "", "", 404, wamp.ErrNoSuchProcedure, ""},
			{"POST", "call/com..add", "", "", 400, wamp.ErrInvalidURI, ""},
			{"POST", "call/com.example.add", "5", "", 400, wamp.ErrInvalidArgument, "write a list of arguments"},
			{"POST", "call/com.example.add", "[1,", "", 400, wamp.ErrInvalidArgument, "not valid JSON: at byte 3"},
			{"POST", "call/com.example.add", `{"arg": [1]}`, "", 400, wamp.ErrInvalidArgument, `unknown field \"arg\"`},
			{"POST", "call/com.example.add", `{"args": {}}`, "", 400, wamp.ErrInvalidArgument, "write a list"},
			{"POST", "call/com.example.add", `{"options": {"timeout": "soon"}}`, "", 400, wamp.ErrInvalidArgument, "timeout"},
			{"POST", "call/com.example.add", `{"options": {"progress": true}}`, "", 400, wamp.ErrInvalidArgument, "whole call"},
			{"POST", "call/com.example.add", `{"options": {"ppt_scheme": "x_a"}}`, "", 400, wamp.ErrProtocolViolation, "ppt_scheme"},
			{"POST", "call/com.example.add", "[]", "Content-Type: text/xml", 415, wamp.ErrInvalidArgument, "application/json"},
			{"POST", "call/com.example.add", "[]", "Content-Type: application/json; charset=latin1", 415, wamp.ErrInvalidArgument, "UTF-8"},
			{"GET", "call/com.example.add", "", "", 405, wamp.ErrInvalidArgument, "use POST"},
			{"POST", "cal/com.example.add", "", "", 404, wamp.ErrInvalidURI, "/REALM/call"},
			{"POST", "publish/wamp.topic", "", "", 400, wamp.ErrInvalidURI, ""},
			{"POST", "call/com.example.add", "", "Origin: https://evil.example.com", 403, wamp.ErrNotAuthorized, "evil.example.com"},
			{"POST", "call/com.example.add", "", "Authorization: Digest x", 400, wamp.ErrInvalidArgument, "Basic or Bearer"},
		} {
			r := w.Send(c.method, c.path, c.body, c.header)
			if r.Status != c.status || r.Err() != c.uri || !strings.Contains(r.Text, c.text) {
				t.Errorf("%s %s %s %s is answered with %d %s, want %d %s", c.method, c.path, c.header, c.body, r.Status, r.Text, c.status, c.uri)
			}
		}
		preflight := w.Send("OPTIONS", "call/com.example.add", "", "Origin: http://localhost:3000", "Access-Control-Request-Method: POST")
		if preflight.Status != 204 || preflight.Header.Get("Access-Control-Allow-Origin") != "http://localhost:3000" ||
			!strings.Contains(preflight.Header.Get("Access-Control-Allow-Methods"), "POST") {
			t.Errorf("a preflight is answered with %d %v, want 204 that allows POST from the origin", preflight.Status, preflight.Header)
		}
	})
}

// A callee is interrupted when the client leaves, and a declared timeout ends a request.
func TestRequestsEnd(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: single", "timeout: 100ms"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		c, invocations, interrupts := suite.Join(t, dev, 1), suite.NewInbox(), suite.NewInbox()
		c.On(wamp.Interrupt, interrupts.Put)
		for _, procedure := range []string{suite.URI, "com.example.slow"} {
			if _, err := c.Register(procedure, nil, invocations.Put); err != nil {
				t.Fatal(err)
			}
		}
		w := suite.NewWeb(t, dev.Routers[0], "realm1")
		if r := w.Post("call/"+suite.URI, ""); r.Status != 504 || r.Err() != wamp.ErrTimeout {
			t.Errorf("a call without an answer ends with %d %s, want 504 with wamp.error.timeout", r.Status, r.Text)
		}
		wamptest.Receive(t, interrupts)

		w.Client.Timeout = 50 * time.Millisecond
		if _, err := w.Client.Post(w.Base+"call/com.example.slow", "application/json", nil); err == nil {
			t.Fatal("the request succeeded, want the client to time out")
		}
		wamptest.Receive(t, interrupts)
		suite.Metric(t, dev.Routers[0], `wamp_router_calls_in_flight{realm="realm1"} 0`)
	})
}

// The OpenAPI document has the declared procedures that its reader may call, with paths that work.
func TestOpenAPI(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	hidden := strings.NewReplacer("whoami}", "hidden}", "com.example.whoami", "com.example.hidden").Replace(suite.Declaration("invoke: single"))
	realm := strings.Replace(suite.RealmYAML("realm1", suite.Everything), "---", "        - {uri: com.example.hidden, allow: []}\n---", 1)
	if err := os.WriteFile(file, []byte(realm+suite.Declaration("invoke: single", "timeout: 30s")+hidden), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 1, func(c *router.DevConfig) { c.Documents = []string{file} })
	suite.Callee(t, dev, 0, "single")
	w := suite.NewWeb(t, dev.Routers[0], "realm1")
	r := w.Send(http.MethodGet, "openapi.json", "")
	paths, _ := r.Body["paths"].(map[string]any)
	if r.Status != 200 || r.Body["openapi"] != "3.0.3" || len(paths) != 1 || !strings.Contains(r.Text, "Ends after 30s.") {
		t.Fatalf("the OpenAPI request got %d %s, want 200 with version 3.0.3 and one path that names its timeout", r.Status, r.Text)
	}
	server := r.Body["servers"].([]any)[0].(map[string]any)["url"].(string)
	for path := range paths {
		w.Base = "http://" + dev.Routers[0].Address() + server
		wantReply(t, w.Post(path, "[]"), 200, `{"args": ["callee-0"]}`)
	}
}

// Oversized bodies get status 413, and requests above the rate limit get 429. A realm without http serves no HTTP API.
func TestLimitsOfRequests(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "realm.yaml")
	off := strings.Replace(suite.RealmYAML("realm2", suite.Everything), "  http: {}\n", "", 1)
	if err := os.WriteFile(file, []byte(suite.RealmYAML("realm1", suite.Everything)+off), 0o600); err != nil {
		t.Fatal(err)
	}
	dev := suite.Start(t, 1, func(c *router.DevConfig) {
		c.Documents = []string{file}
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Limits.MessageSize, c.Limits.MessagesPerSecond, c.Limits.MessageBurst = new(resource.MustParse("1Ki")), new(int32(1)), new(int32(3))
		}
	})
	w := suite.NewWeb(t, dev.Routers[0], "realm1")
	if r := w.Post("publish/com.example.topic", `["`+strings.Repeat("x", 1024)+`"]`); r.Status != 413 || r.Err() != wamp.ErrPayloadSizeExceeded {
		t.Errorf("a large body is answered with %d %s, want 413 with payload_size_exceeded", r.Status, r.Text)
	}
	for i := 0; ; i++ {
		r := w.Post("publish/com.example.topic", "")
		if r.Status == 429 && r.Header.Get("Retry-After") == "1" {
			break
		}
		if r.Status != 200 || i > 100 {
			t.Fatalf("request %d is answered with %d %s, want 200 until a 429 within about 100 requests", i, r.Status, r.Text)
		}
	}
	if r := suite.NewWeb(t, dev.Routers[0], "realm2").Post("publish/com.example.topic", ""); r.Status != 404 {
		t.Errorf("a realm without http answers with %d %s, want 404", r.Status, r.Text)
	}
}
