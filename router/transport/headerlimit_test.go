package transport

import (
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
		for _, earlierRequests := range []int{0, 2} {
			nc := connect(t, address)
			for range earlierRequests {
				request(t, nc, sized(maxHeaderBytes/2))
			}
			r, body := request(t, nc, c.text)
			refused := r.StatusCode == http.StatusRequestHeaderFieldsTooLarge && strings.Contains(body, headerLimitText)
			if refused != c.refused || !refused && r.StatusCode != http.StatusOK {
				t.Errorf("%s, after %d requests: the answer is %s %q, want refused = %t", name, earlierRequests, r.Status, body, c.refused)
			}
			_ = nc.Close()
		}
	}
}
