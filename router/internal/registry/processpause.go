package registry

import "time"

// After its process was paused, a router must make sure that no other router has taken over the procedures that it owns.
// That takes a round trip without another pause, which routers that share a processor never complete. But a router that is
// short of CPU announces that, and its peers then stay connected to it through some seconds of silence (link/monitor.go). No
// router takes procedures from a connected owner without asking it. So while all peers are known to use the longer timeout,
// the owner can continue its round-robin rotations after a pause.
//
// Connections can still break for other reasons while the owner's process is paused. That is a network partition, in which
// each side has its own rotation unless the partition policy is Majority. But an accepted registration would outlast the
// partition. So registrations, and all decisions under Majority, wait until the peers have confirmed the ownership.

// PeersArePatient reports whether this replica has connected peers, and all of them use an extended link timeout for it that
// has not expired. None of them can then have declared it lost. The result is false in Majority mode. It takes no lock.
func (t *Table) PeersArePatient(now time.Time) bool {
	if t.Quorum.Load() != 0 {
		return false
	}
	withinTimeout := false
	t.Members.Range(func(_, v any) bool {
		m := v.(*Member)
		current := m.Link.Load()
		if current == nil || !m.Connected.Load() {
			return true
		}
		withinTimeout = now.Before((*current).PatientUntil())
		return withinTimeout
	})
	return withinTimeout
}

// DealingEpoch returns the ownership epoch in which this replica may choose round-robin callees for the procedures in s, or
// 0 if it may not. Unlike other decisions ([Table.ActingEpoch]), that may continue after a pause of the process, if all
// peers use an extended link timeout for this replica.
func (t *Table) DealingEpoch(s *Slot, now time.Time) uint64 {
	epoch := t.ActingEpoch(s, now)
	if epoch == 0 && !t.ListsIncomplete.Load() && t.PeersArePatient(now) {
		return s.Active.Load()
	}
	return epoch
}
