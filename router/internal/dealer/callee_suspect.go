package dealer

import (
	"math/bits"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// sizeClass returns the bit length of a size in bytes. The struct invocation stores this instead of a call's size, because
// one byte fits into its padding.
func sizeClass(bytes int) uint8 { return uint8(bits.Len(uint(bytes))) }

// findPoisonCall returns the caller of the open invocation that may have crashed or disconnected the callee, and the reason to
// think so. It returns nil if there is none. Called with mu held.
func (cl *calleeSide) findPoisonCall() (calls.Caller, disconnectCause) {
	if cl.session.SaidGoodbye() {
		return nil, "" // the callee was stopped on purpose
	}
	var oldest, largest invocation
	var oldestID wamp.ID
	for id, inv := range cl.invocations.All() {
		if oldestID == 0 || id < oldestID {
			oldestID = id
			oldest = inv
		}
		if inv.sizeBitLength > largest.sizeBitLength && inv.deliveredWithin(oversizeDisconnectWindow) {
			largest = inv
		}
	}
	switch {
	case largest.sizeBitLength >= sizeClass(largeCall):
		return largest.caller, causeOversizedCall
	case oldest.deliveredWithin(crashWindow):
		return oldest.caller, causeCrash
	}
	return nil, ""
}

// deliveredWithin reports whether the INVOCATION was sent at most d ago. It always returns false for an undeclared
// procedure, whose calls are never resent.
func (i *invocation) deliveredWithin(d time.Duration) bool {
	return i.since != 0 && i.registration.callStats != nil && time.Duration(backlog.Now()-i.since) <= d
}
