package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
)

// publishWait is how long a publisher waits for room on the link to another replica.
const publishWait = 10 * time.Second

// callLink transports frames of calls, answers and events to another replica, in order.
type callLink interface {
	registry.Link
	// send appends a frame. It never blocks. It reports false if the link is closed and the frame
	// was not sent.
	send(f *frame) bool
}

// frames recycles frames. Each one would be allocated otherwise, since a link is an interface.
var frames = sync.Pool{New: func() any { return new(frame) }}

// sendTo sends a frame to a member. It reports false if there is no link.
func sendTo(m *registry.Member, f *frame) bool {
	link := m.Link.Load()
	if link == nil {
		return false
	}
	out := frames.Get().(*frame)
	*out = *f
	sent := (*link).(callLink).send(out)
	*out = frame{}
	frames.Put(out)
	return sent
}

// awaitRoom waits while the link to a member is full.
func awaitRoom(via *backlog.Via, m *registry.Member) {
	if m.Full() {
		via.BeforeWait()
		ctx, cancel := context.WithTimeout(context.Background(), publishWait)
		_ = (*m.Link.Load()).WaitRoom(ctx) // a link without room for that long is closed anyway
		cancel()
	}
}
