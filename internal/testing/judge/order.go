package judge

// destination is a scope within which the calls of one session must arrive in order: a callee, or one of its registrations and a key.
type destination struct {
	callee       *Session
	registration *Registration
	key          string
	addressed    bool
}

// noteOrder records which later calls of the caller have arrived before this one.
func (inv *Invocation) noteOrder() {
	c := inv.Call
	queue := destination{registration: inv.Registration, key: c.Key}
	// Addressed calls have a queue of their own, regardless of their keys.
	if c.Addressee != nil {
		queue = destination{registration: inv.Registration, addressed: true}
	}
	inv.overtakenInQueue = c.arrive(queue)
	inv.overtakenAtCallee = c.arrive(destination{callee: inv.Registration.Callee})
}

// arrive records that c has arrived at a destination. It returns the caller's latest call that has overtaken c there, or nil.
func (c *Call) arrive(at destination) *Call {
	caller := c.Caller
	if latest := caller.latest[at]; latest != nil && latest.Number > c.Number {
		return latest
	}
	if caller.latest == nil {
		caller.latest = map[destination]*Call{}
	}
	caller.latest[at] = c
	return nil
}

// CheckOrder checks that a call arrived at its callee before the later calls of its caller.
func (j *Judge) CheckOrder(inv *Invocation) {
	later := inv.overtakenInQueue
	if later == nil && inv.overtakenAtCallee != nil && !appliesTo(j.Waited, inv, inv.overtakenAtCallee) {
		later = inv.overtakenAtCallee
	}
	if later == nil || j.sentAgain(inv) || appliesTo(j.Redirected, inv, later) || appliesTo(j.OrderGivenUp, inv, later) {
		return
	}
	j.failf("P7", "order", "%v; arrived behind %v", inv.Call, later)
}

// sentAgain reports whether a callee had declined the call, or it may have been lost and sent again.
func (j *Judge) sentAgain(inv *Invocation) bool {
	return inv.followsDecline() || inv.Call.Addressee == nil && inv.Call.Procedure.Idempotent && applies(j.CallLost, inv.Call)
}
