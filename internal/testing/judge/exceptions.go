package judge

// Exceptions describes a test's faults and clients to the judge. Each field corresponds to an exception in docs/guarantees.md, and
// reports whether that exception may apply. A nil field never applies.
type Exceptions struct {
	// Unreachable reports whether the router of the caller may not have reached a callee, or known of it, at some time in a span.
	Unreachable func(c *Call, r *Registration, during Span) bool
	// Avoided reports whether the router may have passed over a reachable callee for this delivery, for example an ejected one.
	Avoided func(inv *Invocation, r *Registration) bool
	// CalleesChanged reports whether the callees that a router chooses from may have changed within a span.
	CalleesChanged func(p *Procedure, during Span) bool
	// Apart reports whether the routers of two callees may have been on different sides of a split.
	Apart func(a, b *Registration) bool
	// Delayed reports whether a fault, or a client that does not read, may have delayed messages of these sessions within a span.
	Delayed func(during Span, sessions ...*Session) bool
	// Throttled reports whether the connection of the caller may not have been read, because memory was used up.
	Throttled func(c *Call) bool

	// CallerLost reports whether the caller lost its connection or its router before the answer could arrive.
	CallerLost func(c *Call) bool
	// CallLost reports whether the call was at a callee, or on its way there, when that callee or a link was lost.
	CallLost func(c *Call) bool
	// InvocationLost reports whether the callee of this delivery, or the link to it, was lost.
	InvocationLost func(inv *Invocation) bool
	// GivenUp reports whether a lost call of an idempotent procedure was not sent again, although there was a callee.
	GivenUp func(c *Call) bool
	// Refused reports whether the router of the caller was in a minority, draining, or out of memory.
	Refused func(c *Call) bool
	// NoRoute reports whether no callee, or no router that chooses one, could be reached for as long as a call waits for that.
	NoRoute func(c *Call) bool

	// Redirected reports whether the call was first sent to a callee that had just left or become busy, and the later call had left by the
	// time at which it was returned.
	Redirected func(inv *Invocation, later *Call) bool
	// OrderGivenUp reports whether a router was lost, or a callee did not read, for longer than routers hold the later call back.
	OrderGivenUp func(inv *Invocation, later *Call) bool
	// Waited reports whether the call waited in the queue of its procedure, which calls of other procedures and keys can pass.
	Waited func(inv *Invocation, later *Call) bool
}

// applies reports whether an exception with one argument applies.
func applies[A any](exception func(A) bool, a A) bool {
	return exception != nil && exception(a)
}

// appliesTo reports whether an exception with two arguments applies.
func appliesTo[A, B any](exception func(A, B) bool, a A, b B) bool {
	return exception != nil && exception(a, b)
}

// reaches reports whether a callee was registered, and the router of a caller reached it, during all of a span.
func (j *Judge) reaches(c *Call, r *Registration, during Span) bool {
	return r.Life.Covers(during) && (j.Unreachable == nil || !j.Unreachable(c, r, during))
}

func (j *Judge) delayed(during Span, sessions ...*Session) bool {
	return j.Delayed != nil && j.Delayed(during, sessions...)
}
