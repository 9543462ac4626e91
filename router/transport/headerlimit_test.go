package transport

import (
	"bufio"
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestHeaderLimits(t *testing.T) {
	const start = "POST /x HTTP/1.1\r\nHost: x\r\n"
	headers := func(n int) string { return start + strings.Repeat("A: b\r\n", n-1) }
	sized := func(n int) string {
		return start + "A: " + strings.Repeat("b", n-len(start)-len("A: \r\n\r\n")) + "\r\n\r\n"
	}
	s := &Server{Handler: echo, Requests: func(string) RequestHandler {
		return func(_ http.ResponseWriter, r *Request) { _, _ = io.Copy(io.Discard, r.Body) }
	}}
	address := startServer(t, s)
	for name, c := range map[string]struct {
		text    string
		refused bool
	}{
		"the most headers":           {headers(maxHeaders) + "\r\n", false},
		"one header more":            {headers(maxHeaders+1) + "\r\n", true},
		"too many, without an end":   {headers(maxHeaders + 1), true},
		"the most bytes":             {sized(maxHeaderBytes), false},
		"one byte more":              {sized(maxHeaderBytes + 1), true},
		"a large body of many lines": {start + "Content-Length: 40000\r\n\r\n" + strings.Repeat("\n", 40000), false},
	} {
		check := func(when string, r *http.Response, body string) {
			t.Helper()
			refused := r.StatusCode == http.StatusRequestHeaderFieldsTooLarge && strings.Contains(body, headerLimitText)
			if refused != c.refused || !refused && r.StatusCode != http.StatusOK {
				t.Errorf("%s, %s: the answer is %s %q, want refused = %t", name, when, r.Status, body, c.refused)
			}
		}
		for when, earlierRequests := range map[string]int{"as the first request": 0, "after two requests": 2} {
			nc := connect(t, address)
			for range earlierRequests {
				request(t, nc, sized(maxHeaderBytes/2))
			}
			r, body := request(t, nc, c.text)
			check(when, r, body)
			_ = nc.Close()
		}
		if strings.Contains(c.text, "\r\n\r\n") {
			r, body := pipelined(t, address, start+"\r\n", c.text)
			check("in one write with an earlier request", r, body)
		}
	}
}

// pipelined sends two requests in one write, and returns the answer to the second. net/http reads the start of the second
// request before it has answered the first.
func pipelined(t *testing.T, address, first, second string) (r *http.Response, body string) {
	t.Helper()
	nc := connect(t, address)
	defer func() { _ = nc.Close() }()
	write(t, nc, first+second)
	answers := bufio.NewReader(nc)
	for range 2 {
		var err error
		r, err = http.ReadResponse(answers, nil)
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r.Body)
		if err != nil {
			t.Fatal(err)
		}
		body = string(content)
	}
	return r, body
}
