// Package majority decides whether some routers are a majority, for slot claims, votes, leases and calls. [Side] has
// the rule and its argument.
package majority

import (
	"math/bits"
	"strconv"
	"strings"
)

// NoSize is the [Voter.Size] of a router that has not read its documents. Such a router counts in no size.
const NoSize = -1

// Voter is what the rule knows of a router.
type Voter struct {
	// MinSize is the smallest size that includes the router: its number plus one. It is 0 for a router without a number.
	MinSize int64
	// Size is the number of routers in its documents, or NoSize. It is 0 if they do not have the policy Majority.
	Size int64
}

// MinSize returns the [Voter.MinSize] of a router. Its name has a number if it consists of the prefix and digits, and the
// prefix is not empty.
func MinSize(prefix, name string) int64 {
	digits, hasPrefix := strings.CutPrefix(name, prefix)
	number, err := strconv.ParseUint(digits, 10, 62)
	if prefix == "" || !hasPrefix || err != nil {
		return 0
	}
	return int64(number) + 1
}

// Side is a set of routers that support one router, which has a size of its own.
//
// A router counts in a size n if its number is below n and its own size is at most n. A router without a number counts as
// if its number were below n. A side is a majority if more than half of n count in it, where n is the size of the supported
// router or the largest size on the side.
//
// Any two majorities share a router, provided that the cluster changes as in Raft, by single steps: the router with the
// number n+1 starts only when at least half of the routers below n have a size above n. A majority of n consists of
// numbers below n, so it meets every other majority of n, and every majority of n+1, which has at most one number more. To
// avoid it, a majority of n+2 or more needs a router with the number n+1 or above. While such a router runs, too few routers
// have a size of at most n, so no majority of n exists. Shrinking takes the same steps backwards. Package scaling of the
// operator takes these steps, and its tests check every order of them against this type.
type Side struct {
	// own is the size of the supported router. largest is the largest of own and the sizes on the side.
	own, largest int64
	// all has the routers that have a size, and inOwn those of them that count in own.
	all, inOwn tally
}

// NewSide returns an empty side for a router with the given size. The size 0 stands for the policy Available.
func NewSide(size int64) Side { return Side{own: size, largest: size} }

// Add adds a router.
func (s *Side) Add(v Voter) {
	if v.Size == NoSize {
		return
	}
	s.largest = max(s.largest, v.Size)
	s.all.add(v.MinSize)
	if v.Size <= s.own && v.MinSize <= s.own {
		s.inOwn.add(v.MinSize)
	}
}

// IsMajority reports whether the side may decide. With the policy Available every side may.
func (s *Side) IsMajority() bool {
	return s.own == 0 || 2*s.inOwn.within(s.own) > s.own || s.ExceedsHalfOf(s.largest)
}

// ExceedsHalfOf reports whether the side has more than half of the routers that a size includes, whatever their own sizes
// are. That alone is no majority.
func (s *Side) ExceedsHalfOf(size int64) bool { return 2*s.all.within(size) > size }

// IsComplete reports whether the side has every router that its largest size includes. It is false with the policy Available.
func (s *Side) IsComplete() bool { return s.own != 0 && s.all.within(s.largest) >= s.largest }

// lowNumbers is how many numbers a tally tells apart. The operator runs no more routers than that.
const lowNumbers = 64

// tally counts routers without allocating, because each call of an exclusive procedure needs a count.
type tally struct {
	// low has a bit for each number below lowNumbers, so that two runs of such a router count once.
	low uint64
	// high counts the routers with larger numbers. highMinSize is the smallest size that includes all of them.
	high, highMinSize int64
	unnumbered        int64
}

func (t *tally) add(minSize int64) {
	switch {
	case minSize == 0:
		t.unnumbered++
	case minSize <= lowNumbers:
		t.low |= 1 << (minSize - 1)
	default:
		t.high++
		t.highMinSize = max(t.highMinSize, minSize)
	}
}

// within returns how many of the routers a size includes. If the size leaves out a high number, no high number counts.
func (t *tally) within(size int64) int64 {
	count := t.unnumbered + int64(bits.OnesCount64(t.low&(1<<uint64(size)-1)))
	if t.highMinSize <= size {
		count += t.high
	}
	return count
}
