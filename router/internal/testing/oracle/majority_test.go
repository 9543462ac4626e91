package oracle

import (
	"slices"
	"time"
)

// These times are those of docs/guarantees.md for the default partition policy.
const (
	// minorityAfter is the earliest time after a pause or a split at which a router may refuse requests.
	minorityAfter = time.Second
	// replacedWithin is how long calls and registrations may wait for the majority to replace a killed router.
	replacedWithin = 2 * time.Second
)

// inMinority reports whether the replica of a session may have known itself to be in a minority within a span.
func (r *run) inMinority(s *session, when span) bool {
	return !r.allSides && slices.ContainsFunc(r.outages, func(o *outage) bool {
		cutOff := (o.kind == pause || o.kind == split && !o.oneLink) && (o.replica == s.at || r.thirdIsKilled(s.at, o.replica, when))
		return cutOff && span{o.from + minorityAfter, o.to}.overlaps(when)
	})
}

// thirdIsKilled reports whether the replica other than a and b was killed, and was not back within a span. Then a and b are a
// majority only if they reach each other.
func (r *run) thirdIsKilled(a, b int, when span) bool {
	return slices.ContainsFunc(r.outages, func(o *outage) bool {
		return o.kind == kill && o.replica != a && o.replica != b && span{o.from + minorityAfter, o.settled}.overlaps(when)
	})
}

// answeredInMinority reports whether a call ended while the replica of its caller may have been in a minority.
func (r *run) answeredInMinority(c *call) bool { return r.inMinority(c.from, around(c.life.to, 0)) }

// awaitsReplacement reports whether the majority may still have been replacing a killed router within a span. That delays calls,
// but excuses no failed one.
func (r *run) awaitsReplacement(when span) bool {
	return !r.allSides && slices.ContainsFunc(r.outages, func(o *outage) bool {
		return o.kind == kill && span{o.from, o.from + replacedWithin}.widen(slack).overlaps(when)
	})
}
