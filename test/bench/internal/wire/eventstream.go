package wire

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
)

// eventStreamCodec reads server-sent events. It can only subscribe.
type eventStreamCodec struct {
	Codec
	ending []byte // the expected end of each event
}

func newEventStream(arguments []byte) eventStreamCodec {
	return eventStreamCodec{ending: fmt.Appendf(nil, `"args":%s,"kwargs":{}}`, arguments)}
}

func (eventStreamCodec) Subscribe(dst []byte) []byte {
	return append(dst, "GET /"+Realm+"/events/"+Topic+" HTTP/1.1\r\nHost: localhost\r\n\r\n"...)
}

func (c eventStreamCodec) Parse(b []byte) (m Message, used int, err error) {
	event, _, whole := bytes.Cut(b, []byte("\n\n"))
	switch {
	case !whole:
		return m, 0, nil
	case bytes.HasSuffix(event, c.ending):
		m.Kind = Event
	case bytes.HasPrefix(event, []byte("retry:")): // the router begins a stream with it
		m.Kind = Done
	case !bytes.HasPrefix(event, []byte(":")):
		m.Kind, m.Reason = Failure, "another event than was published"
	}
	return m, len(event) + len("\n\n"), nil
}

// responseStream writes to a connection, and reads the body of the chunked HTTP response.
type responseStream struct {
	io.Writer
	*unframer
	inBody bool
}

func newResponseStream(conn io.ReadWriter) *responseStream {
	s := &responseStream{Writer: conn}
	s.unframer = &unframer{conn: conn, parse: s.parseChunk}
	return s
}

// parseChunk returns the chunk at the start of b, or skips the response's header.
func (s *responseStream) parseChunk(b []byte) (kind Kind, body []byte, used int, err error) {
	const endOfLine = "\r\n"
	if !s.inBody {
		var header []byte
		if header, _, s.inBody = bytes.Cut(b, []byte(endOfLine+endOfLine)); !s.inBody {
			return Other, nil, 0, nil
		}
		if !bytes.HasPrefix(header, []byte("HTTP/1.1 200 ")) {
			err = fmt.Errorf("the request for events was answered with %q", b)
		}
		return Other, nil, len(header) + 2*len(endOfLine), err
	}
	line, rest, whole := bytes.Cut(b, []byte(endOfLine))
	if !whole {
		return Other, nil, 0, nil
	}
	size, err := strconv.ParseUint(string(line), 16, 31)
	if err != nil || len(rest) < int(size)+len(endOfLine) {
		return Other, nil, 0, err
	}
	if size == 0 {
		err = errClosed
	}
	return Other, rest[:size], len(line) + int(size) + 2*len(endOfLine), err
}
