package dealer

import "github.com/wamp-operator/wamp-operator/router/cluster"

// reserve takes memory for a copy of a call at its callee, or returns a cluster.NoRoom.
func (cl *calleeSide) reserve(d *cluster.Delivery, bytes int) (reservation, error) {
	s := reservation{cl.memory, bytes + copyHead}
	must := d.Must
	c := trackerOf(d.Caller)
	if c != nil {
		s.budget = d.Caller.Memory()
		must = must || c.copy.Load() != nil
	}
	if must {
		s.budget.Force(s.bytes)
	} else {
		room := s.budget.Take(s.bytes)
		if room != nil {
			// A tiny copy, like that of the details of a progressive call, takes less than the call would if it waited.
			// A caller at another router cannot use the spare of its session here, so the callee's is used.
			small := bytes <= copyHead || c == nil && s.budget.Used()+int64(s.bytes) <= spareBytes
			if !small || room.Of(s.budget) || !s.budget.Spare(s.bytes) {
				return reservation{}, cluster.NoRoom{Waiter: room}
			}
			s.budget.Force(s.bytes)
		}
	}
	return s, nil
}
