package calls

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Calls from one caller to one callee must arrive in the order in which they were sent (WAMP basic
// profile, "Ordering Guarantees"). On one path the links guarantee that. But calls of one session
// may take different paths, directly to the callee's replica or through the owner of a rotation, so
// a later call could overtake an earlier one. Therefore, when a session changes the path of its
// calls while some have no answer, it sends a mark behind them on the old path. Each further call
// names the marks that it must arrive behind. The callee's replica delays the call until they have
// arrived (marks.go). The caller does not wait.

// Order preserves the order of the calls of one session. The zero value is ready to use.
type Order struct {
	queued waiting.Caller
	remote atomic.Bool // a call was sent to another replica

	mu         sync.Mutex
	paths      []*callPath
	departures uint32 // counts its calls, from the first to another replica on
	// marks are those that further calls must arrive behind, encoded by appendMark.
	marks string
}

// callPath is the first part of the path of calls to other replicas.
type callPath struct {
	order *Order
	to    *registry.Member
	// dealt reports that the member chooses the callee, on any replica. Otherwise the callee is
	// connected to the member.
	dealt bool
	open  atomic.Int32 // number of calls on this path without an answer
	moved bool         // a call was sent after the last mark
}

// mark means that a call must arrive behind what its caller's replica sent to a member before.
type mark struct {
	dealt  bool
	to     uint64 // registry.Member.Hash
	number uint64
}

const markSize = 1 + 8 + 8

func appendMark(b []byte, m mark) []byte {
	dealt := byte(0)
	if m.dealt {
		dealt = 1
	}
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(append(b, dealt), m.to), m.number)
}

// eachMark calls f for each mark that appendMark has encoded, until f returns false.
func eachMark(marks string, f func(mark) bool) {
	for ; len(marks) >= markSize; marks = marks[markSize:] {
		b := []byte(marks[:markSize])
		if !f(mark{dealt: b[0] == 1, to: binary.BigEndian.Uint64(b[1:]), number: binary.BigEndian.Uint64(b[9:])}) {
			return
		}
	}
}

// path returns the path of a call to a member.
func (o *Order) path(to *registry.Member, dealt bool) *callPath {
	for _, w := range o.paths {
		if w.to == to && w.dealt == dealt {
			return w
		}
	}
	// Remove unused paths, since members come and go.
	o.paths = slices.DeleteFunc(o.paths, func(w *callPath) bool { return w.open.Load() == 0 })
	w := &callPath{order: o, to: to, dealt: dealt}
	o.paths = append(o.paths, w)
	return w
}

// started counts a call that is about to be sent.
func (w *callPath) started() {
	w.open.Add(1)
	w.moved = true
}

// ended counts a call that was answered or did not arrive. It may be called from any goroutine.
func (w *callPath) ended() {
	if w != nil {
		w.open.Add(-1)
	}
}

// depart returns what marksFor does, and counts the call on its path if it goes to a member.
func (x *Router) depart(o *Order, to *registry.Member, dealt bool) (behind string, w *callPath, departure uint32) {
	o.mu.Lock()
	o.departures++
	departure = o.departures
	behind = x.marksFor(o, to, dealt)
	if to != nil {
		if len(o.paths) == 0 {
			o.remote.Store(true)
		}
		w = o.path(to, dealt)
		w.started()
	}
	o.mu.Unlock()
	return behind, w, departure
}

// sentAfter reports whether the session has sent a call after the one with this result of depart.
func (o *Order) sentAfter(departure uint32) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.departures != departure
}

// minAwaitPause is the shortest pause between two checks of AwaitCalls.
const minAwaitPause = 100 * time.Microsecond

// AwaitCalls implements cluster.Realm.AwaitCalls, which has the contract.
func (x *Router) AwaitCalls(ctx context.Context, realm string, via *backlog.Via, o *Order, registration wamp.ID) {
	w := x.room(realm)
	routed := func() bool {
		key, _ := x.table.KeyOf(registration)
		w.lock(via)
		defer w.unlock()
		q := w.machine.Find(key)
		return q == nil || q.Len(waiting.ForCallee) == 0
	}
	arrived := func() bool {
		if !routed() {
			return false
		}
		behind, _, _ := x.depart(o, nil, false)
		return x.marks.passed(x, x.self.Hash, behind) && routed() // a call may have been returned before the mark
	}
	for began := time.Now(); !arrived() && time.Since(began) < maxDelay && ctx.Err() == nil; {
		via.BeforeWait()
		time.Sleep(max(minAwaitPause, time.Since(began)/4))
	}
}

// marksFor returns the marks that a call must arrive behind. The call goes to a member, which
// chooses the callee if dealt is true. If to is nil, it goes to a callee here.
func (x *Router) marksFor(o *Order, to *registry.Member, dealt bool) string {
	if x.table.Flaw.Is(registry.FlawNoMarks) {
		return ""
	}
	open := false
	for _, w := range o.paths {
		if w.open.Load() == 0 {
			w.moved = false
			continue
		}
		open = true
		// Earlier calls to the same member arrive first anyway. Calls to callees of another member
		// do not affect this one.
		if w.moved && w.to != to && (w.dealt || dealt) {
			w.moved = false
			x.markPath(o, w)
		}
	}
	if !open && o.marks != "" && x.marks.passed(x, x.self.Hash, o.marks) {
		o.marks = ""
	}
	return o.marks
}

// markPath sends a mark behind the calls on a path.
func (x *Router) markPath(o *Order, w *callPath) {
	m := mark{dealt: w.dealt, to: w.to.Hash, number: x.last.Add(1)}
	f := wire.Frame{Kind: wire.KindMark, Call: m.number}
	if w.dealt {
		f.Seq = markForAll
	}
	if !peer.Send(w.to, &f) {
		return
	}
	marks := make([]byte, 0, len(o.marks)+markSize)
	eachMark(o.marks, func(old mark) bool {
		if old.dealt != m.dealt || old.to != m.to {
			marks = appendMark(marks, old)
		}
		return true
	})
	o.marks = string(appendMark(marks, m))
}
