package transport

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// pollingClient is the client's side of a long-poll session.
type pollingClient struct {
	t    testing.TB
	http *http.Client
	base string
	url  string // the session's URL, to which /send, /receive or /close is appended
}

func pollClient(t testing.TB) *http.Client {
	transport := &http.Transport{DialContext: dialAny}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: waitTimeout}
}

func (p *pollingClient) post(url, body string) (int, string, http.Header) {
	p.t.Helper()
	r, err := p.http.Post(url, "application/json", strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return r.StatusCode, string(b), r.Header
}

// want posts a request, checks the status of the response, and returns its body.
func (p *pollingClient) want(status int, verb, body string) string {
	p.t.Helper()
	got, answer, _ := p.post(p.url+"/"+verb, body)
	if got != status {
		p.t.Fatalf("%s is answered %d %q, want %d", verb, got, answer, status)
	}
	return answer
}

// sendUnread sends a message that the server refuses without reading all of it. It avoids http.Client, which may return the failed
// write to the unbuffered pipe in place of the response.
func (p *pollingClient) sendUnread(address, body string) (status int, answer string) {
	p.t.Helper()
	request, err := http.NewRequest(http.MethodPost, p.url+"/send", strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	conn, err := dialAny(p.t.Context(), "tcp", address)
	if err != nil {
		p.t.Fatal(err)
	}
	defer conn.Close()
	go func() { _ = request.Write(conn) }()
	r, err := http.ReadResponse(bufio.NewReader(conn), request)
	if err != nil {
		p.t.Fatal(err)
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	return r.StatusCode, string(text)
}

func openLongPoll(t testing.TB, address, protocol string) *pollingClient {
	t.Helper()
	p := &pollingClient{t: t, http: pollClient(t), base: "http://" + address + "/longpoll"}
	status, body, _ := p.post(p.base+"/open", `{"protocols": ["wamp.9.x", "`+protocol+`"]}`)
	var answer struct{ Protocol, Transport string }
	if err := json.Unmarshal([]byte(body), &answer); err != nil || status != http.StatusOK || answer.Protocol != protocol || len(answer.Transport) < 20 {
		t.Fatalf("open = %d %q, %v, want 200 with the protocol and a transport id", status, body, err)
	}
	p.url = p.base + "/" + answer.Transport
	return p
}

func longPoll(c LongPollConfig) Config { return Config{LongPoll: &c} }

// Messages go both ways over HTTP in every serialization, one at a time or in batches.
func TestLongPollEcho(t *testing.T) {
	s := &Server{Handler: echo, Config: longPoll(LongPollConfig{})}
	address := startServer(t, s)
	for _, f := range wamp.Formats {
		for _, k := range []batching{unbatched, batchingOf(f)} {
			p := openLongPoll(t, address, subprotocol(f, k))
			const n = 20
			var sent []byte
			for i := range n {
				start := len(sent)
				sent = wamp.Append(k.open(sent), f, &wamp.Message{Type: wamp.Call, Request: wamp.ID(i + 1), URI: "a", Payload: wamp.MustPayload(f, []any{strings.Repeat("x", i*500)}, nil)})
				sent = k.close(sent, start, separator)
				if k == unbatched {
					p.want(http.StatusNoContent, "send", string(sent))
					sent = nil
				}
			}
			if k != unbatched {
				p.want(http.StatusNoContent, "send", string(sent))
			}
			for i, rest := 0, []byte(nil); i < n; i++ {
				message := rest
				if len(rest) == 0 {
					status, body, header := p.post(p.url+"/receive", "")
					if status != http.StatusOK || header.Get("Content-Type") != mimeTypes[f] {
						t.Fatalf("receive = %d %q with the headers %v, want 200 and %s", status, body, header, mimeTypes[f])
					}
					message = []byte(body)
				}
				if k != unbatched {
					var err error
					if message, rest, _, err = k.split(message); err != nil {
						t.Fatal(err)
					}
				}
				var m wamp.Message
				if err := wamp.Decode(f, message, &m); err != nil || m.Request != wamp.ID(i+1) {
					t.Fatalf("message %d has the request id %v and the error %v, want %d", i, m.Request, err, i+1)
				}
			}
			p.want(http.StatusNoContent, "close", "")
		}
	}
	testwait.Poll(t, waitTimeout, time.Millisecond, "all long-poll sessions to end", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return len(s.polls) == 0
	})
	if s.Stats.Refused.Load() != 0 || s.Stats.Accepted.Load() != 6 {
		t.Errorf("%d refused, %d accepted, want 0 and 6", s.Stats.Refused.Load(), s.Stats.Accepted.Load())
	}
}

// A client can still fetch the messages that were sent before its session closed. After that, the session is gone.
func TestLongPollClose(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{Config: longPoll(LongPollConfig{})})
	p := openLongPoll(t, address, "wamp.2.json")
	c := mustReceive(t, conns)
	if i := c.Info(); i.Protocol != LongPoll || i.Subprotocol != "wamp.2.json" || !strings.HasPrefix(i.Peer.String(), "127.0.0.1:") || i.Local.String() != address {
		t.Errorf("Info() = %+v, want long-poll with wamp.2.json and both loopback addresses", i)
	}
	for _, m := range []string{"[1]", "[2]"} {
		if err := c.SendEncoded([]byte(m)); err != nil {
			t.Fatal(err)
		}
	}
	c.Close()
	if a, b := p.want(http.StatusOK, "receive", ""), p.want(http.StatusOK, "receive", ""); a != "[1]" || b != "[2]" {
		t.Errorf("received %q and %q, want [1] and [2]", a, b)
	}
	mustReceive(t, c.Done())
	p.want(http.StatusNotFound, "receive", "")
	p.want(http.StatusNotFound, "send", "[]")

	p = openLongPoll(t, address, "wamp.2.json")
	c = mustReceive(t, conns)
	waiting := make(chan int, 1)
	go func() { status, _, _ := p.post(p.url+"/receive", ""); waiting <- status }()
	p.want(http.StatusNoContent, "close", "")
	if _, err := c.ReadMessage(); err != io.EOF {
		t.Errorf("ReadMessage returned %v, want io.EOF", err)
	}
	if status := mustReceive(t, waiting); status != http.StatusNotFound {
		t.Errorf("status of the pending poll = %d, want 404", status)
	}
	c.Close()
	mustReceive(t, c.Done())
}

// A poll without a message is answered at its timeout, and the session stays open. A session without polls ends.
func TestLongPollTimeouts(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := &Server{Config: longPoll(LongPollConfig{PollTimeout: 50 * time.Millisecond, IdleTimeout: 300 * time.Millisecond})}
		address, conns := startAcceptingServer(t, s)
		p := openLongPoll(t, address, "wamp.2.json")
		c := mustReceive(t, conns)
		for range 8 { // together, these polls last longer than IdleTimeout
			p.want(http.StatusNoContent, "receive", "")
		}
		if err := c.SendEncoded([]byte("[]")); err != nil {
			t.Fatal(err)
		}
		if got := p.want(http.StatusOK, "receive", ""); got != "[]" {
			t.Errorf("received %q, want []", got)
		}
		mustReceive(t, c.Done())
		if _, err := c.ReadMessage(); err != ErrSilent {
			t.Errorf("ReadMessage returned %v, want ErrSilent", err)
		}
		if s.Stats.Silences.Load() != 1 {
			t.Errorf("Silences = %d, want 1", s.Stats.Silences.Load())
		}
		p.want(http.StatusNotFound, "receive", "")
	})
}

// The send limits also apply to a long-poll client that fetches nothing. Its session ends at the hard limit or the idle timeout.
func TestLongPollBackPressure(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		s := &Server{Config: longPoll(LongPollConfig{IdleTimeout: 200 * time.Millisecond})}
		s.Config.SoftLimit, s.Config.HardLimit = 10_000, 1<<20
		address, conns := startAcceptingServer(t, s)
		openLongPoll(t, address, "wamp.2.json")
		c := mustReceive(t, conns)
		var err error
		for n := 0; err == nil && n < 2000; n++ {
			err = c.SendEncoded(bytes.Repeat([]byte("x"), 1000))
		}
		if err != ErrOverflow {
			t.Errorf("sending returned %v, want ErrOverflow", err)
		}
		mustReceive(t, c.Done())
		openLongPoll(t, address, "wamp.2.json")
		c = mustReceive(t, conns)
		for !c.Full() {
			if err := c.SendEncoded(bytes.Repeat([]byte("x"), 1000)); err != nil {
				t.Fatal(err)
			}
		}
		mustReceive(t, c.Done())
	})
}

// No message is lost when a poll is canceled, or replaced by a newer poll.
func TestLongPollGivesUp(t *testing.T) {
	s := &Server{Config: longPoll(LongPollConfig{})}
	address, conns := startAcceptingServer(t, s)
	p := openLongPoll(t, address, "wamp.2.json")
	c := mustReceive(t, conns)
	s.mu.Lock()
	session := s.polls[path.Base(p.url)]
	s.mu.Unlock()
	waits := func() bool {
		session.mu.Lock()
		defer session.mu.Unlock()
		return session.current != nil
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url+"/receive", nil)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() {
		r, err := p.http.Do(request)
		if err == nil {
			_ = r.Body.Close()
		}
		ended <- err
	}()
	testwait.Poll(t, waitTimeout, time.Millisecond, "a pending poll", waits)
	cancel()
	if mustReceive(t, ended) == nil {
		t.Error("the canceled poll got a response, want an error")
	}
	// The canceled poll must end first, or it could get the message.
	testwait.Poll(t, waitTimeout, time.Millisecond, "the canceled poll to end", func() bool { return !waits() })
	status := make(chan int, 2)
	poll := func() { s, _, _ := p.post(p.url+"/receive", ""); status <- s }
	go poll()
	go poll()
	if got := mustReceive(t, status); got != http.StatusNoContent { // the earlier poll ends when the later poll replaces it
		t.Errorf("status of the replaced poll = %d, want 204", got)
	}
	if err := c.SendEncoded([]byte("[]")); err != nil {
		t.Fatal(err)
	}
	if got := mustReceive(t, status); got != http.StatusOK {
		t.Errorf("status of the newer poll = %d, want 200", got)
	}
}

// An invalid request gets an explanatory error, and does not end its session.
func TestLongPollFaults(t *testing.T) {
	s := &Server{Handler: echo, Config: longPoll(LongPollConfig{})}
	s.Config.MaxMessage = 1000
	address := startServer(t, s)
	p := openLongPoll(t, address, "wamp.2.json")
	batched := openLongPoll(t, address, "wamp.2.cbor.batched")
	for _, c := range []struct {
		url, body string
		status    int
		words     string
	}{
		{p.base + "/open", "", 400, "no body"},
		{p.base + "/open", "{", 400, `"protocols"`},
		{p.base + "/open", `{"protocols": ["mqtt"]}`, 400, `["mqtt"] is supported`},
		{p.base + "/open", strings.Repeat("x", 5000), 413, "4096"},
		{p.base + "/none/send", "[]", 404, "no such session"},
		{p.base + "/", "", 404, "no such session"},
		{p.url + "/fetch", "", 404, "send, receive or close"},
		{p.url + "/send", "", 400, "no body"},
		{p.url + "/send", strings.Repeat("x", 1001), 413, "1000 bytes"},
		{batched.url + "/send", "\x00\x00\x00\x05x", 400, "1 are left"},
		{"http://" + address + "/elsewhere", "", 404, "/ws"},
	} {
		if status, body, _ := p.post(c.url, c.body); status != c.status || !strings.Contains(body, c.words) {
			t.Errorf("%s %.10q: %d %s, want %d with %q", c.url, c.body, status, body, c.status, c.words)
		}
	}
	r, err := p.http.Get(p.url + "/receive")
	if err != nil {
		t.Fatal(err)
	}
	if _ = r.Body.Close(); r.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("status of a GET = %s, want 405", r.Status)
	}
	for _, session := range []*pollingClient{p, batched} {
		session.want(http.StatusNoContent, "close", "")
	}
	if s.Stats.Oversizes.Load() != 2 {
		t.Errorf("Oversizes = %d, want 2", s.Stats.Oversizes.Load())
	}
}

// Pages of allowed origins can use long-poll, and get the CORS headers that browsers need.
func TestLongPollOrigins(t *testing.T) {
	config := longPoll(LongPollConfig{})
	config.Origins = []string{"https://app.example.com"}
	address := startServer(t, &Server{Handler: echo, Config: config})
	client := pollClient(t)
	ask := func(method, origin string) *http.Response {
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+address+"/longpoll/open", strings.NewReader(`{"protocols":["wamp.2.json"]}`))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Origin", origin)
		answer, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		return answer
	}
	for _, method := range []string{http.MethodOptions, http.MethodPost} {
		if r := ask(method, "https://app.example.com"); r.StatusCode/100 != 2 || r.Header.Get("Access-Control-Allow-Origin") != "https://app.example.com" || r.Header.Get("Access-Control-Allow-Credentials") != "true" {
			t.Errorf("%s from an allowed origin = %s %v, want success with CORS headers", method, r.Status, r.Header)
		}
		if r := ask(method, "https://evil.example"); r.StatusCode != http.StatusForbidden || r.Header.Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("%s from a foreign origin = %s %v, want 403 without CORS headers", method, r.Status, r.Header)
		}
	}
}

// Long-poll sessions count toward the connection limit.
func TestLongPollLimit(t *testing.T) {
	s := &Server{Handler: echo, Config: longPoll(LongPollConfig{})}
	s.Config.MaxPerAddress = 3
	address := startServer(t, s)
	p := openLongPoll(t, address, "wamp.2.json")
	for want, n := http.StatusOK, 0; n < 2; n++ {
		status, body, _ := p.post(p.base+"/open", `{"protocols":["wamp.2.json"]}`)
		if status != want {
			t.Errorf("open = %d %q, want %d", status, body, want)
		}
		want = http.StatusServiceUnavailable
	}
	if s.Stats.RefusedAddress.Load() != 1 {
		t.Errorf("RefusedAddress = %d, want 1", s.Stats.RefusedAddress.Load())
	}
}

// FuzzLongPoll checks that every request to a session is answered, and that the server keeps serving.
func FuzzLongPoll(f *testing.F) {
	s := &Server{Handler: echo, Config: longPoll(LongPollConfig{PollTimeout: time.Millisecond, IdleTimeout: 200 * time.Millisecond})}
	s.Config.HandshakeTimeout = 100 * time.Millisecond
	address := startServer(f, s)
	client := pollClient(f)
	f.Add(uint8(0), "send", []byte("[48,1,{},\"a\"]"), `["wamp.2.json"]`)
	f.Add(uint8(1), "receive", []byte(""), `["wamp.2.cbor.batched"]`)
	f.Add(uint8(2), "close", []byte("\x00\x00\x00\x01a"), `["wamp.2.msgpack.batched"]`)
	f.Fuzz(func(t *testing.T, kind uint8, verb string, body []byte, protocols string) {
		post := func(path string, body []byte) string {
			r := &http.Request{Method: http.MethodPost, Host: "router", Body: io.NopCloser(bytes.NewReader(body)), ContentLength: int64(len(body))}
			r.URL, _ = r.URL.Parse("http://" + address + "/")
			r.URL.Path = "/longpoll/" + path
			answer, err := client.Do(r.WithContext(t.Context()))
			if err != nil {
				t.Fatalf("POST %q got no answer: %v", path, err)
			}
			defer answer.Body.Close()
			b, _ := io.ReadAll(answer.Body)
			if answer.StatusCode >= http.StatusInternalServerError {
				t.Fatalf("response = %s %q, want no server error", answer.Status, string(b))
			}
			return string(b)
		}
		open := []byte(`{"protocols":` + protocols + `}`)
		if kind&1 != 0 {
			open = body
		}
		var session struct{ Transport string }
		if json.Unmarshal([]byte(post("open", open)), &session) != nil || session.Transport == "" {
			session.Transport = protocols
		}
		post(session.Transport+"/"+verb, body)
		post(session.Transport+"/send", body)
		post(session.Transport+"/receive", nil)
		if kind&2 != 0 {
			post(session.Transport+"/close", nil)
		}
	})
}

// Before a session is open, a message above HandshakeSize ends it with an error that names the limit. After that, large messages are
// accepted and charged to the router's memory budget.
func TestLongPollSizes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		memory := budget.New(4<<20, nil)
		failed := make(chan error, 2)
		s := &Server{Config: Config{LongPoll: &LongPollConfig{}, HandshakeSize: 1000, Memory: memory, HandshakeTimeout: 300 * time.Millisecond}}
		s.Handler = func(c Conn) {
			for {
				b, err := c.ReadMessage()
				if err != nil {
					failed <- err
					return
				}
				c.Joined()
				_ = c.SendEncoded([]byte(strconv.Itoa(len(b))))
			}
		}
		address := startServer(t, s)
		p := openLongPoll(t, address, "wamp.2.json")
		if answer := p.want(http.StatusRequestEntityTooLarge, "send", strings.Repeat("x", 1001)); !strings.Contains(answer, "limits.handshakeSize") {
			t.Errorf("refusal = %q, want it to name limits.handshakeSize", answer)
		}
		if err := mustReceive(t, failed); !strings.Contains(err.Error(), "a message of 1001 bytes is above the limit of 1000 (limits.handshakeSize") {
			t.Errorf("reading returned %v, want an error that contains %q", err, "a message of 1001 bytes is above the limit of 1000 (limits.handshakeSize")
		}
		p = openLongPoll(t, address, "wamp.2.json")
		for _, size := range []int{1000, 700_000, 10, 700_000} {
			p.want(http.StatusNoContent, "send", strings.Repeat("x", size))
			if got := p.want(http.StatusOK, "receive", ""); got != strconv.Itoa(size) {
				t.Errorf("a message of %d bytes arrived with %s bytes", size, got)
			}
		}
		memory.Force(6 << 20)
		status, answer := p.sendUnread(address, strings.Repeat("x", 100_000))
		if status != http.StatusServiceUnavailable || !strings.Contains(answer, "no memory left") {
			t.Errorf("response without memory = %d %q, want 503 with no memory left", status, answer)
		}
		p.want(http.StatusNoContent, "send", "small")
		p.want(http.StatusOK, "receive", "")
		memory.Give(6 << 20)
		waitForMemoryRelease(t, memory)
	})
}

func TestIncompleteBodyDoesNotHoldItsConnection(t *testing.T) {
	for _, c := range []struct {
		verb            string
		announced, sent int
	}{
		{"open", 10, 1},
		{"open", 2 * maxOpenBody, 1},
		{"send", 10, 1},
		{"send", 2 * maxOpenBody, 1},
		{"receive", 10, 1},
		{"receive", 2 * maxOpenBody, maxOpenBody},
	} {
		t.Run(fmt.Sprintf("%s %d", c.verb, c.announced), func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				cfg := Config{LongPoll: &LongPollConfig{}, MaxMessage: maxOpenBody, HandshakeTimeout: time.Second}
				address := startServer(t, &Server{Handler: echo, Config: cfg})
				url := "/longpoll"
				if c.verb != "open" {
					url = openLongPoll(t, address, "wamp.2.json").url
				}
				nc := connect(t, address)
				const format = "POST %s/%s HTTP/1.1\r\nHost: router.example\r\nContent-Length: %d\r\n\r\n%s"
				if _, err := fmt.Fprintf(nc, format, url, c.verb, c.announced, strings.Repeat(" ", c.sent)); err != nil {
					t.Fatal(err)
				}
				_ = nc.SetDeadline(time.Now().Add(time.Hour))
				if _, err := io.Copy(io.Discard, nc); err != nil {
					t.Errorf("the connection is still open after an hour: %v", err)
				}
			})
		})
	}
}
