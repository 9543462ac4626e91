package dealer

import "github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"

// reserve reserves memory for the callee's copy of a call, or returns an error of type calls.NoRoom if the budget is full.
// It charges the caller's budget if the caller is on this router, and otherwise the callee's.
func (cl *calleeSide) reserve(d *calls.Delivery, bytes int) (reservation, error) {
	s := reservation{cl.memory, bytes + copyOverhead}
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
			// The budget is full, but two kinds of copy may exceed the router's budget for calls. One is a tiny copy, such
			// as the details of a progressive call, since keeping the call waiting would need more memory. The other is a
			// call from another router, if the callee's session then holds at most overBudgetAllowance bytes. It uses the
			// callee's allowance because its caller has none on this router.
			small := bytes <= copyOverhead || c == nil && s.budget.Used()+int64(s.bytes) <= overBudgetAllowance
			if !small || room.Of(s.budget) || !s.budget.Spare(s.bytes) {
				return reservation{}, calls.NoRoom{Waiter: room}
			}
			s.budget.Force(s.bytes)
		}
	}
	return s, nil
}
