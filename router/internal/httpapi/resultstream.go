package httpapi

import (
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The prefixes of the server-sent events of a streamed call, and their common terminator.
const (
	progressEvent = "event: progress\ndata: "
	resultEvent   = "event: result\ndata: "
	errorEvent    = "event: error\ndata: "
	endOfEvent    = "\n\n"
)

// maxBlock is the size of the largest buffer that several progressive results share. A client that keeps up needs two
// buffers: one being written and one being filled. Together they fit in budget.MaxSmallRequest, the amount of memory that every
// request may always use.
const maxBlock = budget.MaxSmallRequest / 2

// resultStream implements session.Conn for a streamed call. It queues progressive results in blocks of whole server-sent
// events, so that a small result needs no allocation or write of its own. The embedded exchange stores the final result or
// error.
type resultStream struct {
	*stream
	// slowDownBytes is how many bytes may be queued before the callee is slowed down, as for a WAMP caller.
	slowDownBytes int
	// lastBlockSize is the length of the last buffer of progressive results that was dequeued. It is used to size the next
	// buffer. Guarded by mu.
	lastBlockSize int
}

func newResultStream(x *exchange, cfg *Config, end func(error)) *resultStream {
	return &resultStream{stream: newStream(x, "", cfg, end), slowDownBytes: (cfg.MaxBacklog - cfg.MaxBody) / 4}
}

// Send implements session.Conn.
func (s *resultStream) Send(m *wamp.Message) error {
	progressive, _ := m.Dict.Bool("progress")
	if m.Type != wamp.Result || !progressive {
		return s.exchange.Send(m)
	}
	parts := resultParts(m.Payload)
	size := eventSize(progressEvent, parts[:])
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return transport.ErrClosed
	}
	last := len(s.waiting) - 1
	if last >= 0 && cap(s.waiting[last])-len(s.waiting[last]) >= size {
		s.waiting[last] = appendEvent(s.waiting[last], progressEvent, parts[:])
		s.bytes += size
		return nil
	}
	expected := min(2*max(s.bytes, s.lastBlockSize), maxBlock)
	block := make([]byte, 0, max(size, expected))
	return s.push(appendEvent(block, progressEvent, parts[:]))
}

// SendVia implements session.Conn.
func (s *resultStream) SendVia(_ *backlog.Via, m *wamp.Message) error { return s.Send(m) }

// FarBehind implements session.Conn.
func (s *resultStream) FarBehind() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes > s.softLimit && (s.bytes > s.slowDownBytes || s.responseMemory.pool.underMemoryPressure())
}

// SpareBuffer implements session.Conn.
func (s *resultStream) SpareBuffer() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return min(int64(s.hardLimit-s.bytes), s.responseMemory.pool.spare())
}

// takeBlock dequeues the oldest block of progressive results, or returns nil. Taking one block at a time lowers the number
// of unread bytes gradually, so the dealer sees that a slow client makes progress.
func (s *resultStream) takeBlock() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.waiting) == 0 {
		return nil
	}
	block := s.waiting[0]
	s.waiting[0] = nil
	s.waiting = s.waiting[1:]
	s.bytes -= len(block)
	s.lastBlockSize = len(block)
	if s.bytes <= s.softLimit {
		s.wakeWaiters()
	}
	return block
}

// eventSize returns how many bytes appendEvent appends.
func eventSize(head string, data [][]byte) int {
	size := len(head) + len(endOfEvent)
	for _, part := range data {
		size += len(part)
	}
	return size
}

// appendEvent appends a server-sent event to b. head is the event's prefix, and data holds the parts of its JSON text.
func appendEvent(b []byte, head string, data [][]byte) []byte {
	b = append(b, head...)
	start := len(b)
	for _, part := range data {
		b = append(b, part...)
	}
	blankLineBreaks(b[start:])
	return append(b, endOfEvent...)
}
