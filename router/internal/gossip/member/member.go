package member

import (
	"fmt"
	"time"
)

// ID is the name of a member for one run of its process: the name of the replica and a random boot
// id. It is never reused, so a restarted replica is a new member.
type ID string

// BreakAfter is how long a link may be silent before it is closed and its member is considered lost, unless linkTimeout is
// set. The delays that prevent two callees from being active at once derive from BreakAfter, and do not grow with
// linkTimeout.
const BreakAfter = 800 * time.Millisecond

// Versions is a range of versions of the link protocol.
type Versions struct{ Least, Most int }

// String returns the range as text.
func (v Versions) String() string {
	if v.Least == v.Most {
		return fmt.Sprint(v.Least)
	}
	return fmt.Sprintf("%d to %d", v.Least, v.Most)
}

// Common returns the highest version in both ranges. It reports false if there is none.
func (v Versions) Common(other Versions) (int, bool) {
	version := min(v.Most, other.Most)
	return version, version >= max(v.Least, other.Least)
}

// Incompatible returns an error text for two members without a common protocol version.
func Incompatible(a ID, speaks Versions, b ID, other Versions) string {
	return fmt.Sprintf("router %q speaks version %s of the link protocol, router %q version %s, and there is none in common: "+
		"upgrade all routers one release at a time, as docs/upgrade.md describes", a, speaks, b, other)
}
