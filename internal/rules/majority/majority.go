// Package majority decides whether a set of routers is a majority of the cluster. Routers need a majority to take over the
// management of procedures, elect active instances, grant leases and route calls. [Supporters] states the rule, and explains
// why it is safe.
//
// This package and the operator's package scaling use these terms:
//
//   - The cluster size is the number of routers of which a majority needs more than half. Each router reads it from its
//     documents, so routers can have different cluster sizes while a change reaches them.
//   - A router's ordinal is the number at the end of its name, starting at 0.
//   - The cluster size n includes the routers with the ordinals below n, and all routers without an ordinal.
//   - The StatefulSet size is the number of pods that the operator asks Kubernetes for. Routers do not know it, so "size" in
//     the names of this package always means the cluster size.
package majority

import (
	"math/bits"
	"strconv"
	"strings"
)

// UnknownSize is the [Voter.Size] of a router that has not yet loaded the snapshot with the cluster size. Such a router is part
// of no majority.
const UnknownSize = -1

// Voter holds the properties of a router that decide whether it contributes to a majority.
type Voter struct {
	// MinSize is the smallest cluster size that includes the router: its ordinal plus one, or 0 if it has no ordinal.
	MinSize int64
	// Size is the cluster size in the router's snapshot, or UnknownSize. It is 0 unless the partition policy is Majority.
	Size int64
}

// MinSize returns the ordinal in a router's name plus one, for [Voter.MinSize]. It returns 0 unless name consists of a
// non-empty prefix followed by digits.
func MinSize(prefix, name string) int64 {
	digits, hasPrefix := strings.CutPrefix(name, prefix)
	number, err := strconv.ParseUint(digits, 10, 62)
	if prefix == "" || !hasPrefix || err != nil {
		return 0
	}
	return int64(number) + 1
}

// Supporters is the set of routers that support one router, for example by voting for it or by being connected to it.
//
// A router is eligible for the cluster size n if n includes it, and its own cluster size is at most n. The supporters are a
// majority of n if more than n/2 of them are eligible. Two values of n are tried: the cluster size of the supported router,
// and the largest cluster size among the supporters.
//
// Any two majorities share a router, provided that the cluster changes by single steps, as in Raft: the router with the
// ordinal n+1 starts only when at least half of the routers that n includes have a cluster size above n. The reasons are:
//
//   - A majority of n has only ordinals below n. So it overlaps every other majority of n, and also every majority of n+1,
//     which can have only one further ordinal.
//   - A majority of n+2 or more can avoid it only with a router whose ordinal is n+1 or above. While such a router runs,
//     too few routers are eligible for n, so no majority of n exists.
//
// Shrinking takes the same steps backwards. Package scaling of the operator takes these steps, and its tests check every
// order of them against this type.
type Supporters struct {
	// ownClusterSize is the number of routers that the supported router believes the cluster to have. largestClusterSize is
	// the maximum of that number and the added routers' cluster sizes. They differ while the cluster is being scaled.
	ownClusterSize, largestClusterSize int64
	// all holds the added routers that know their cluster size. eligibleForOwnSize holds those whose ordinal is below
	// ownClusterSize, and whose cluster size does not exceed it.
	all, eligibleForOwnSize routerSet
}

// NewSupporters returns an empty set of supporters, such as voters, for a router with the given cluster size. size is 0 with
// the partition policy AllSides.
func NewSupporters(size int64) Supporters {
	return Supporters{ownClusterSize: size, largestClusterSize: size}
}

// Add counts the router v towards the majority.
func (s *Supporters) Add(v Voter) {
	if v.Size == UnknownSize {
		return
	}
	s.largestClusterSize = max(s.largestClusterSize, v.Size)
	s.all.add(v.MinSize)
	if v.Size <= s.ownClusterSize && v.MinSize <= s.ownClusterSize {
		s.eligibleForOwnSize.add(v.MinSize)
	}
}

// IsMajority reports whether the added routers are a majority. It is always true with the partition policy AllSides.
func (s *Supporters) IsMajority() bool {
	return s.ownClusterSize == 0 || 2*s.eligibleForOwnSize.countBelow(s.ownClusterSize) > s.ownClusterSize || s.ExceedsHalfOf(s.largestClusterSize)
}

// ExceedsHalfOf reports whether s contains more than half of the routers of a cluster of the given size. It ignores which
// cluster sizes the routers have loaded, so a true result does not imply IsMajority.
func (s *Supporters) ExceedsHalfOf(size int64) bool { return 2*s.all.countBelow(size) > size }

// IsComplete reports whether s contains all routers, going by the largest cluster size that any of them has loaded. It is
// false with the partition policy AllSides.
func (s *Supporters) IsComplete() bool {
	return s.ownClusterSize != 0 && s.all.countBelow(s.largestClusterSize) >= s.largestClusterSize
}

// trackedOrdinals is the number of ordinals for which a routerSet has a bit. The operator never runs more routers than that.
const trackedOrdinals = 64

// routerSet is a set of routers. It must not allocate, because every call of an exclusive procedure builds one.
type routerSet struct {
	// lowOrdinalBits has a bit for each ordinal below trackedOrdinals, so that a restarted router is not counted twice.
	lowOrdinalBits uint64
	// highOrdinalCount is the number of routers with ordinals of trackedOrdinals and above. highMinSize is their largest ordinal plus
	// one.
	highOrdinalCount, highMinSize int64
	unnumbered                    int64
}

func (s *routerSet) add(minSize int64) {
	switch {
	case minSize == 0:
		s.unnumbered++
	case minSize <= trackedOrdinals:
		s.lowOrdinalBits |= 1 << (minSize - 1)
	default:
		s.highOrdinalCount++
		s.highMinSize = max(s.highMinSize, minSize)
	}
}

// countBelow returns the number of routers whose ordinal is below size, plus those without an ordinal. Ordinals from
// trackedOrdinals upwards are not stored individually, so those routers are counted only if all their ordinals are below
// size.
func (s *routerSet) countBelow(size int64) int64 {
	count := s.unnumbered + int64(bits.OnesCount64(s.lowOrdinalBits&(1<<uint64(size)-1)))
	if s.highMinSize <= size {
		count += s.highOrdinalCount
	}
	return count
}
