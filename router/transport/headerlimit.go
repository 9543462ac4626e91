package transport

import (
	"bytes"
	"fmt"
	"net/http"
	"time"
)

const (
	// maxHeaderBytes limits the size of a request's line and headers.
	maxHeaderBytes = 16 << 10
	// maxHeaders limits the number of a request's headers. net/http needs about 100 bytes for each, however short it is.
	maxHeaders = 256
)

var headerLimitText = fmt.Sprintf("The request has more than %d headers, or more than %d bytes of them.", maxHeaders, maxHeaderBytes)

// headerMeter measures the head of a request while net/http reads it. net/http limits only the size, inexactly, and keeps the
// parsed headers of an unfinished head until its timeout.
type headerMeter struct {
	// complete is true from the end of a head until the connection awaits its next request.
	complete bool
	// bytes and lines count what was read since the connection began to await the request. The last read may include the
	// start of the body, but net/http then asks for no more until the head is complete.
	bytes, lines int
	// refused is true once the client has been sent the status 431.
	refused bool
}

// exhausted reports whether a head that needs more bytes exceeds a limit.
func (m *headerMeter) exhausted() bool {
	const requestLine = 1
	return !m.complete && (m.bytes >= maxHeaderBytes || m.lines > requestLine+maxHeaders)
}

// clip shortens a read buffer so that no more than maxHeaderBytes are read for a head.
func (m *headerMeter) clip(b []byte) []byte {
	if m.complete {
		return b
	}
	return b[:min(len(b), maxHeaderBytes-m.bytes)]
}

func (m *headerMeter) count(read []byte) {
	if !m.complete {
		m.bytes += len(read)
		m.lines += bytes.Count(read, []byte("\n"))
	}
}

// refuseHead answers a request whose head exceeds a limit, once. It then waits shortly for the client to close, so that the
// answer is not lost in a reset.
func (c *httpConn) refuseHead() {
	if c.head.refused {
		return
	}
	c.head.refused = true
	_ = c.SetWriteDeadline(time.Now().Add(refusalTimeout))
	_, _ = fmt.Fprintf(c.Conn, "HTTP/1.1 431 Request Header Fields Too Large\r\nContent-Type: text/plain; charset=utf-8\r\n"+
		"Content-Length: %d\r\nConnection: close\r\n\r\n%s\n", len(headerLimitText)+1, headerLimitText)
	closeWriteAndDrain(c.Conn)
}

// exceedsHeaderLimits reports whether a complete head exceeds a limit. A headerMeter misses the lines of the head's last read,
// and the bytes that net/http has read ahead during the previous request.
func exceedsHeaderLimits(r *http.Request) bool {
	const lineEnd = len("\r\n")
	size := len(r.Method) + len(" ") + len(r.RequestURI) + len(" ") + len(r.Proto) + lineEnd
	headers := 0
	add := func(name, value string) {
		size += len(name) + len(": ") + len(value) + lineEnd
		headers++
	}
	add("Host", r.Host) // net/http has removed it from r.Header
	for name, values := range r.Header {
		for _, value := range values {
			add(name, value)
		}
	}
	return headers > maxHeaders || size+lineEnd > maxHeaderBytes
}
