package registry

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// After a pause, an owner must make sure that it was not replaced. That takes a round trip within one run of its process,
// which routers that take turns on a processor never complete. But a router that is short of CPU announces that, and the
// others then keep their links to it for some seconds of silence (link/monitor.go). No member replaces an owner that it has
// a link to without asking it. So while all of them are known to wait, a pause casts no doubt on the rotation.
//
// Links can still break for other reasons during the pause. That is a split, in which each side has its own rotation unless
// the partition policy is Majority. A grant would outlast the split. So grants, and all decisions with Majority, wait for the
// round trip.

// PeersArePatient reports whether this replica has links, and no member that it is linked to can have given it up for its
// silence. It is false in Majority mode. It takes no lock.
func (t *Table) PeersArePatient(now time.Time) bool {
	if t.Quorum.Load() != 0 {
		return false
	}
	patient := false
	t.Members.Range(func(_, v any) bool {
		m := v.(*Member)
		current := m.Link.Load()
		if current == nil || !m.Connected.Load() {
			return true
		}
		l, ok := (*current).(contract.PatientLink)
		patient = ok && now.Before(l.PatientUntil())
		return patient
	})
	return patient
}

// DealingEpoch is [Table.ActingEpoch] for the turns of a rotation, which go on after a pause if [Table.PeersArePatient].
func (t *Table) DealingEpoch(s *Slot, now time.Time) uint64 {
	epoch := t.ActingEpoch(s, now)
	if epoch == 0 && !t.ListsIncomplete.Load() && t.PeersArePatient(now) {
		return s.Active.Load()
	}
	return epoch
}
