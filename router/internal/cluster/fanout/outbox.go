package fanout

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
)

// windowWait is the longest that a publisher waits for room in its realm's flow-control window. A router that delivers
// nothing for that long has lost its link, or is about to.
const windowWait = 10 * time.Second

// Outbox limits the unconfirmed events that each realm sends over one link, with a flow-control window for each realm. The
// zero value is ready to use. It is safe for concurrent use.
type Outbox struct {
	realms sync.Map // maps realm names to their flow-control windows (*realmWindow)
	closed atomic.Bool
}

// realmWindow is the flow-control window of one realm on one link to another router. Its counters are running totals of the
// events' estimated work (Header.Position).
type realmWindow struct {
	outbox *Outbox

	mu        sync.Mutex
	sent      uint64
	confirmed uint64 // never above sent
	// confirmRequested is the value of sent after the last event whose delivery the receiving router must confirm. It is
	// less than inlineWindow/4 behind sent.
	confirmRequested uint64
	// lastQueued is the value of sent after the last event that the receiving router was told to queue instead of delivering
	// it at once. Until its delivery is confirmed, all further events are queued too, to keep the order.
	lastQueued uint64
	// lastHeavy is the value of sent after the last event that the receiving router was told to queue because it was
	// expensive or too much work was unconfirmed, and not merely to keep the order.
	lastHeavy uint64

	waiting  []*waitingPublisher // in the order of their arrival
	reserved uint64              // total cost of the events that were admitted but not sent yet
	// progressSignal is closed when confirmed grows or the link closes. It is nil while no goroutine waits on it.
	progressSignal chan struct{}
}

// waitingPublisher is a publisher that waits for room in the flow-control window.
type waitingPublisher struct {
	cost     Cost
	admitted chan struct{}
}

func (o *Outbox) windowOf(realm string) *realmWindow {
	found, ok := o.realms.Load(realm)
	if !ok {
		found, _ = o.realms.LoadOrStore(realm, &realmWindow{outbox: o})
	}
	return found.(*realmWindow)
}

// Send calls write with the flow-control header of an event. write must append the frame to the link without blocking.
// Before that, Send waits for room in the realm's flow-control window, unless from is nil: the router's own events are few,
// and may come from a goroutine that must not wait. via holds the calling goroutine's postponed writes, and may be nil.
func (o *Outbox) Send(from *Publisher, via *backlog.Via, realm string, cost Cost, write func(Header)) {
	f := o.windowOf(realm)
	f.mu.Lock()
	defer f.mu.Unlock()
	if from != nil && (len(f.waiting) > 0 || !f.admits(cost)) {
		f.awaitAdmission(via, cost)
	}
	header := f.add(cost)
	if header.Queued && from != nil {
		from.noteQueued(f, header.Position)
	}
	write(header)
}

// admits reports whether an event may be sent now.
func (w *realmWindow) admits(cost Cost) bool {
	if w.outbox.closed.Load() {
		return true
	}
	if w.sent-w.confirmed+w.reserved >= window {
		return false
	}
	// To keep the order, the receiving router queues an event if its predecessor is queued. A steady stream of cheap events
	// would thus never stop being queued. So when only cheap events are left in the queue, the next one waits for their
	// confirmation, and is then delivered directly.
	onlyLightOnes := w.confirmed >= w.lastHeavy && w.confirmed < w.lastQueued
	return !onlyLightOnes || w.needsQueue(cost)
}

func (w *realmWindow) needsQueue(cost Cost) bool {
	return cost.heavy() || w.sent-w.confirmed >= inlineWindow
}

// add adds an event to the window and returns its header.
func (w *realmWindow) add(cost Cost) Header {
	heavy := w.needsQueue(cost)
	w.sent += cost.workUnits()
	header := Header{Position: w.sent, Queued: heavy || w.confirmed < w.lastQueued}
	if heavy {
		w.lastHeavy = w.sent
	}
	if header.Queued {
		w.lastQueued = w.sent
	} else {
		header.Confirm = w.sent-w.confirmRequested >= inlineWindow/4
	}
	if header.Queued || header.Confirm {
		w.confirmRequested = w.sent
	}
	return header
}

// awaitAdmission waits behind earlier publishers until the window has room for an event, but at most for windowWait. Called
// with mu held, which it releases meanwhile.
func (w *realmWindow) awaitAdmission(via *backlog.Via, cost Cost) {
	s := &waitingPublisher{cost: cost, admitted: make(chan struct{})}
	w.waiting = append(w.waiting, s)
	w.mu.Unlock()
	via.BeforeWait()
	timeout := time.NewTimer(windowWait)
	select {
	case <-s.admitted:
	case <-timeout.C:
	}
	timeout.Stop()
	w.mu.Lock()
	if i := slices.Index(w.waiting, s); i >= 0 {
		w.waiting = slices.Delete(w.waiting, i, i+1)
		return
	}
	w.reserved -= cost.workUnits()
}

// advance admits the waiting publishers that now fit into the window, and wakes the goroutines that wait for a confirmation.
// Called with mu held.
func (w *realmWindow) advance() {
	for len(w.waiting) > 0 && w.admits(w.waiting[0].cost) {
		s := w.waiting[0]
		w.waiting = w.waiting[1:]
		w.reserved += s.cost.workUnits()
		close(s.admitted)
	}
	if w.progressSignal != nil {
		close(w.progressSignal)
		w.progressSignal = nil
	}
}

// Confirm records that the other router has delivered the events of a realm up to a position.
func (o *Outbox) Confirm(realm string, position uint64) {
	found, ok := o.realms.Load(realm)
	if !ok {
		return
	}
	f := found.(*realmWindow)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.confirmed = max(f.confirmed, min(position, f.sent))
	f.advance()
}

// Forget drops the flow-control window of a realm that has sent nothing for a while. A later event creates a new window.
func (o *Outbox) Forget(realm string) { o.realms.Delete(realm) }

// Close wakes all waiting publishers, and lets later ones proceed without waiting. It is called when the link has broken.
func (o *Outbox) Close() {
	o.closed.Store(true)
	for _, found := range o.realms.Range {
		f := found.(*realmWindow)
		f.mu.Lock()
		f.advance()
		f.mu.Unlock()
	}
}

// AwaitQueued waits until the queued events that a realm has sent so far are delivered, or ctx ends. A frame that
// is sent afterwards arrives behind all of these events.
func (o *Outbox) AwaitQueued(ctx context.Context, realm string) {
	f := o.windowOf(realm)
	f.mu.Lock()
	position := f.lastQueued
	f.mu.Unlock()
	f.await(ctx, position)
}

// await waits until the other router has confirmed the events up to position, the link is closed or ctx ends.
func (w *realmWindow) await(ctx context.Context, position uint64) {
	for advanced := w.nextConfirmation(position); advanced != nil; advanced = w.nextConfirmation(position) {
		select {
		case <-advanced:
		case <-ctx.Done():
			return
		}
	}
}

// nextConfirmation returns a channel that is closed at the next confirmation. It returns nil if position is already confirmed or the
// link is closed.
func (w *realmWindow) nextConfirmation(position uint64) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.confirmed >= position || w.outbox.closed.Load() {
		return nil
	}
	if w.progressSignal == nil {
		w.progressSignal = make(chan struct{})
	}
	return w.progressSignal
}
