package http_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	generateURI = "com.example.generate"
	// realmWithHTTP is an open realm with the HTTP API. Tests can append further fields of its spec.
	realmWithHTTP = routertest.OpenRealm + "  http: {}\n"
)

// streaming returns the configuration of three routers that declare generateURI with these fields.
func streaming(fields string) routertest.Config {
	return routertest.Config{Replicas: 3, Documents: realmWithHTTP + routertest.Procedure(generateURI, fields)}
}

// generator is a callee at replica 1 whose answers the test controls.
type generator struct {
	*wamptest.Client
	t                       *testing.T
	cluster                 *routertest.Cluster
	invocations, interrupts suite.Inbox
}

func newGenerator(t *testing.T, c *routertest.Cluster) *generator {
	t.Helper()
	client, err := wamptest.Enter(t, c.Dial(1, wamp.JSON), wamptest.Hello(routertest.Realm, wamp.JSON), nil)
	if err != nil {
		t.Fatal(err)
	}
	g := &generator{Client: client, t: t, cluster: c, invocations: suite.NewInbox(), interrupts: suite.NewInbox()}
	g.On(wamp.Interrupt, g.interrupts.Put)
	if _, err := g.Register(generateURI, nil, g.invocations.Put); err != nil {
		t.Fatal(err)
	}
	return g
}

func (g *generator) item(invocation *wamptest.Message, value any) {
	g.YieldOptions(invocation, map[string]any{"progress": true}, value)
}

// request calls the procedure at replica 0, and does not wait for the response. The token may be empty.
func (g *generator) request(query, token string) <-chan *callResponse {
	request, err := http.NewRequestWithContext(g.t.Context(), http.MethodPost, "http://"+g.cluster.Address(0)+"/realm1/call/"+generateURI+query, nil)
	if err != nil {
		g.t.Fatal(err)
	}
	request.Header.Set("Accept", "text/event-stream")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	responses := make(chan *callResponse, 1)
	go func() {
		response, err := g.cluster.HTTP().Do(request)
		if err != nil {
			response = &http.Response{Body: io.NopCloser(strings.NewReader(err.Error()))}
		}
		responses <- &callResponse{Response: response, t: g.t, body: bufio.NewReader(response.Body)}
	}()
	return responses
}

// begin returns a stream whose first item has been read, and its invocation.
func (g *generator) begin(token string) (*callResponse, *wamptest.Message) {
	g.t.Helper()
	pending := g.request("?stream=true", token)
	invocation := g.invocations.Next(g.t)
	g.item(invocation, "first")
	r := <-pending
	r.wantEvent("progress", `{"args":["first"]}`)
	return r, invocation
}

type callResponse struct {
	*http.Response
	t    *testing.T
	body *bufio.Reader
}

// next returns the next event or comment.
func (r *callResponse) next() (text string) {
	r.t.Helper()
	for !strings.HasSuffix(text, "\n\n") {
		line, err := r.body.ReadString('\n')
		text += line
		if err != nil {
			r.t.Fatalf("the response with status %d ends in %.200q: %v", r.StatusCode, text, err)
		}
	}
	return text
}

// wantEvent checks that the next event has the given kind, and that its data is one line of JSON that contains text.
func (r *callResponse) wantEvent(kind, text string) {
	r.t.Helper()
	event := r.next()
	for event == ":\n\n" {
		event = r.next()
	}
	data, ok := strings.CutPrefix(strings.TrimSuffix(event, "\n\n"), "event: "+kind+"\ndata: ")
	if !ok || !strings.Contains(data, text) || !json.Valid([]byte(data)) || strings.ContainsAny(data, "\r\n") {
		r.t.Fatalf("the event is %.300q, want %s with %.200s", event, kind, text)
	}
}

// wantLast is like wantEvent, and also checks that the response ends after the event.
func (r *callResponse) wantLast(kind, text string) {
	r.t.Helper()
	r.wantEvent(kind, text)
	if rest, err := io.ReadAll(r.body); len(rest) > 0 || err != nil {
		r.t.Fatalf("read %.200q, %v after the last event, want the end of the response", rest, err)
	}
}

// wantJSON expects a response that is not a stream.
func (r *callResponse) wantJSON(status int, text string) {
	r.t.Helper()
	body, err := io.ReadAll(r.body)
	if err != nil || r.StatusCode != status || !json.Valid(body) || !strings.Contains(string(body), text) {
		r.t.Fatalf("the response is %d %s, %v; want %d with %s", r.StatusCode, body, err, status, text)
	}
}

func TestStreamedCallHasAllResultsInOrder(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, streaming(""), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		r, invocation := g.begin("")
		if r.Header.Get("Content-Type") != "text/event-stream" || r.Header.Get("X-Accel-Buffering") != "no" ||
			r.Header.Get("Cache-Control") != "no-store, no-transform" {
			t.Errorf("the headers are %v, want text/event-stream with buffering and caching disabled", r.Header)
		}
		item := func(i int) string {
			if i%200 == 0 {
				return fmt.Sprint(i, strings.Repeat("x", 100_000))
			}
			return fmt.Sprint(i, strings.Repeat("x", i))
		}
		for i := range 1000 {
			g.item(invocation, item(i))
		}
		g.Yield(invocation, "done")
		for i := range 1000 {
			r.wantEvent("progress", `["`+item(i)+`"]`)
		}
		r.wantLast("result", `{"args":["done"]}`)

		pending := g.request("?stream=true", "")
		g.Yield(g.invocations.Next(t), "only")
		(<-pending).wantLast("result", `{"args":["only"]}`)
	})
}

func TestOnlyTheQueryAsksForAStream(t *testing.T) {
	t.Parallel()
	routertest.Run(t, streaming(""), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		web := &suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		for _, query := range []string{"?other=true", "?stream", "?stream=1", "?stream=orders", "?stream=true&stream=false"} {
			if r := web.Post("call/com.items"+query, ""); r.Status != http.StatusBadRequest {
				t.Errorf("%s: the request got %d %s, want 400", query, r.Status, r.Text)
			}
		}
		for _, query := range []string{"", "?stream=false"} {
			pending := g.request(query, "")
			invocation := g.invocations.Next(t)
			g.item(invocation, "dropped")
			g.Yield(invocation, "all")
			(<-pending).wantJSON(http.StatusOK, `{"args":["all"]}`)
		}
		document := web.Send(http.MethodGet, "openapi.json", "").Text
		for _, text := range []string{`"#/components/parameters/Stream"`, `"in":"query","name":"stream"`} {
			if !strings.Contains(document, text) {
				t.Errorf("the OpenAPI document lacks %s", text)
			}
		}
		if strings.Contains(document, `"text/event-stream":`) {
			t.Error("an answer has a second media type, so generated clients type each result as a possible string")
		}
	})
}

func TestErrorsOfStreamedCalls(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, streaming("timeout: 2s, concurrency: 1, queue: {timeout: 500ms}"), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		pending := g.request("?stream=true", "")
		g.Fail(g.invocations.Next(t), "com.example.early")
		(<-pending).wantJSON(http.StatusUnprocessableEntity, "com.example.early")

		r, invocation := g.begin("")
		(<-g.request("?stream=true", "")).wantJSON(http.StatusServiceUnavailable, "refused_by_router")
		g.item(invocation, "second")
		g.Fail(invocation, "com.example.late")
		r.wantEvent("progress", "second")
		r.wantLast("error", `{"error":"com.example.late","args":[],"kwargs":{}}`)

		r, invocation = g.begin("")
		for range 5 { // each item restarts the timeout
			time.Sleep(time.Second)
			g.item(invocation, "more")
			r.wantEvent("progress", "more")
		}
		r.wantLast("error", wamp.ErrTimeout)
		g.Fail(invocation, wamp.ErrCanceled)
		(<-g.request("?stream=true", "")).wantJSON(http.StatusGatewayTimeout, wamp.ErrTimeout)
	})
}

func TestResultCannotForgeAnEvent(t *testing.T) {
	t.Parallel()
	routertest.Run(t, streaming(""), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		r, invocation := g.begin("")
		g.item(invocation, "\n\nevent: result\rdata: 1\n\n")
		r.wantEvent("progress", `\n\nevent: result\rdata: 1\n\n`)
		for _, progress := range []bool{true, false} {
			err := g.Send(&wamp.Message{
				Type: wamp.Yield, Request: invocation.Request, Dict: wamp.MustDict(wamp.JSON, map[string]any{"progress": progress}),
				Payload: wamp.Payload{Format: wamp.JSON, Args: []byte("[1,\n\n2]"), Kwargs: []byte("{\"a\":\r\r3}")},
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		r.wantEvent("progress", `{"args":[1,  2],"kwargs":{"a":  3}}`)
		r.wantLast("result", `{"args":[1,  2],"kwargs":{"a":  3}}`)
	})
}

func TestOnlyStreamsAreEscaped(t *testing.T) {
	t.Parallel()
	const (
		text    = "é\u0085\u2028語😀"
		escaped = `\u00e9\u0085\u2028\u8a9e\ud83d\ude00`
	)
	routertest.Run(t, streaming(""), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		r, invocation := g.begin("")
		g.item(invocation, map[string]any{text: text})
		r.wantEvent("progress", `{"args":[{"`+escaped+`":"`+escaped+`"}]}`)
		g.Yield(invocation, text)
		r.wantLast("result", `{"args":["`+escaped+`"]}`)

		r, invocation = g.begin("")
		g.Fail(invocation, "com.example.épuisé")
		r.wantLast("error", `"com.example.\u00e9puis\u00e9"`)

		pending := g.request("", "")
		g.Yield(g.invocations.Next(t), "é語😀")
		(<-pending).wantJSON(http.StatusOK, `{"args":["é語😀"]}`)
	})
}

func TestEscapesDoNotCountAsBacklog(t *testing.T) {
	t.Parallel()
	routertest.Run(t, withSmallBuffers(), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		r, invocation := g.begin("")
		const items, letters = 8, 50_000 // The items stay below the buffer limit as UTF-8, but exceed twice the limit when escaped.
		for range items {
			g.item(invocation, strings.Repeat("é", letters))
		}
		g.Yield(invocation, "done")
		time.Sleep(100 * time.Millisecond)
		for range items {
			r.wantEvent("progress", `["`+strings.Repeat(`\u00e9`, letters)+`"]`)
		}
		r.wantLast("result", "done")
	})
}

// A quiet stream sends comments, before its first item as well as later. HAProxy's stock configuration closes a connection
// after 50 s of silence.
func TestQuietStreamIsNeverSilentForLong(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Documents: realmWithHTTP}, func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		pending := g.request("?stream=true", "")
		time.Sleep(45 * time.Second)
		g.Fail(g.invocations.Next(t), wamp.ErrInvalidArgument)
		(<-pending).wantJSON(http.StatusBadRequest, wamp.ErrInvalidArgument)

		last := time.Now()
		r := <-g.request("?stream=true", "")
		for range 10 {
			if text := r.next(); text != ":\n\n" || time.Since(last) > 47*time.Second {
				t.Fatalf("the stream sent %q after %v, want a comment within 47 s", text, time.Since(last))
			}
			last = time.Now()
		}
		g.Yield(g.invocations.Next(t), "at last")
		r.wantLast("result", "at last")
	})
}

func TestClientThatLeavesStopsTheHandler(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, streaming(""), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		r, invocation := g.begin("")
		_ = r.Body.Close()
		if got := g.interrupts.Next(t); got.Request != invocation.Request {
			t.Errorf("invocation %d was interrupted, want %d", got.Request, invocation.Request)
		}
	})
}

func withSmallBuffers() routertest.Config {
	cfg := streaming("")
	cfg.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.MessageSize = new(resource.MustParse("128Ki"))
		c.Limits.OutboundSoft = new(resource.MustParse("128Ki"))
		c.Limits.OutboundHard = new(resource.MustParse("1Mi"))
	}
	return cfg
}

func TestStalledReaderIsDroppedAndDelaysNobody(t *testing.T) {
	t.Parallel()
	routertest.Everywhere(t, withSmallBuffers(), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		stalled, large := g.begin("")
		quick, small := g.begin("")
		for range 60 { // The items add up to three times the buffer limit.
			sent := time.Now()
			g.item(large, strings.Repeat("x", 50_000))
			g.item(small, "quick")
			quick.wantEvent("progress", "quick")
			if took := time.Since(sent); took > 50*time.Millisecond {
				t.Fatalf("an item of the other stream took %v, want at most 50 ms", took)
			}
		}
		time.Sleep(time.Second)
		if len(g.interrupts) != 1 {
			t.Errorf("%d handlers were stopped, want one", len(g.interrupts))
		}
		if _, err := io.Copy(io.Discard, stalled.body); err == nil {
			t.Error("the dropped response looks complete")
		}
		g.Yield(small, "done")
		quick.wantLast("result", "done")
	})
}

func TestSlowReaderSlowsItsCalleeDown(t *testing.T) {
	t.Parallel()
	cfg := withSmallBuffers()
	cfg.Replicas = 1
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		r, invocation := g.begin("")
		for i := range 60 { // The items add up to three times the buffer limit.
			g.item(invocation, fmt.Sprint(i, strings.Repeat("x", 50_000)))
		}
		g.Yield(invocation, "done")
		for i := range 60 {
			time.Sleep(50 * time.Millisecond)
			r.wantEvent("progress", fmt.Sprintf(`"%dx`, i))
		}
		r.wantLast("result", "done")
	})
}

// realmWithTokens returns realmWithHTTP with an issuer that admits suite.LoginToken.
func realmWithTokens(t *testing.T) string {
	t.Helper()
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: suite.LoginKey.Public()}}})
	if err != nil {
		t.Fatal(err)
	}
	return realmWithHTTP + `  tokens: [{issuer: "https://login.example.com", audience: wamp, role: all, keysRef: {name: login, key: keys}}]
---
{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {keys: '` + string(keys) + "'}}"
}

func TestStreamedCallEndsWithItsLogin(t *testing.T) {
	t.Parallel()
	const valid = 10 * time.Second
	for name, end := range map[string]func(*testing.T, *routertest.Cluster){
		"expired": func(*testing.T, *routertest.Cluster) { time.Sleep(valid) },
		"revoked": func(_ *testing.T, c *routertest.Cluster) { c.Declare(realmWithHTTP) },
		"killed": func(t *testing.T, c *routertest.Cluster) {
			suite.Call(t, c.Join(2), "wamp.session.kill_by_authid", []any{"worker"}, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: realmWithTokens(t)}, func(t *testing.T, c *routertest.Cluster) {
				g := newGenerator(t, c)
				token, err := suite.LoginToken(valid)
				if err != nil {
					t.Fatal(err)
				}
				r, invocation := g.begin(token)
				end(t, c)
				time.Sleep(time.Second)
				g.item(invocation, "too late")
				r.wantLast("error", "no longer admits")
				g.interrupts.Next(t)
			})
		})
	}
}

func TestStreamedCallsTakeTurns(t *testing.T) {
	t.Parallel()
	documents := realmWithTokens(t) + routertest.Procedure(generateURI, "concurrency: 1, queue: {timeout: 30s, fairness: {by: AuthID}}")
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		_, invocation := g.begin("")
		for range 10 {
			g.request("?stream=true", "")
		}
		time.Sleep(time.Second)
		token, err := suite.LoginToken(time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		modest := g.request("?stream=true", token)
		time.Sleep(time.Second)
		for range 3 {
			g.Yield(invocation, "served")
			invocation = g.invocations.Next(t)
		}
		(<-modest).wantLast("result", "served")
	})
}

func TestStoppingRouterLetsStreamsFinishAndBeginsNone(t *testing.T) {
	t.Parallel()
	routertest.Run(t, streaming("concurrency: 2"), func(t *testing.T, c *routertest.Cluster) {
		g := newGenerator(t, c)
		finite, invocation := g.begin("")
		endless, _ := g.begin("")
		waiting := g.request("?stream=true", "")
		exited := c.Drain(0)
		(<-waiting).wantJSON(http.StatusServiceUnavailable, "refused_by_router")
		for range 10 {
			time.Sleep(time.Second)
			g.item(invocation, "more")
			finite.wantEvent("progress", "more")
		}
		g.Yield(invocation, "done")
		finite.wantLast("result", "done")
		(<-g.request("?stream=true", "")).wantJSON(http.StatusServiceUnavailable, "refused_by_router")
		endless.wantLast("error", "the router stopped")
		g.interrupts.Next(t)
		<-exited
		if len(g.invocations) > 0 {
			t.Error("a refused call was executed")
		}
	})
}

func TestStreamWithEndDelaysNoStop(t *testing.T) {
	t.Parallel()
	for name, replica := range map[string]int{"the caller's router": 0, "the callee's router": 1} {
		t.Run(name, func(t *testing.T) {
			routertest.Run(t, streaming("invoke: first, enforcement: Override, failover: {}, duringHandover: End"), func(t *testing.T, c *routertest.Cluster) {
				r, _ := newGenerator(t, c).begin("")
				began := time.Now()
				<-c.Drain(replica)
				r.wantLast("error", "ended_by_handover")
				if took := time.Since(began); took > 5*time.Second {
					t.Errorf("the stop took %v, want at most 5 s", took)
				}
			})
		})
	}
}
