package broker

import (
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxRevocationBytes bounds the memory of a realm's revocationLog, which then holds about 20,000 revocations.
	maxRevocationBytes = 4 << 20
	// revocationOverhead is the approximate memory, in bytes, that a kept revocation uses besides its texts.
	revocationOverhead = 180
	// copyDelayMargin allows for the time that the copy of a revocation is under way, by which it seems newer.
	copyDelayMargin = time.Second
)

// revocationLog holds the latest revocations of a realm. The zero value is ready to use. It is safe for concurrent use.
type revocationLog struct {
	mu sync.Mutex
	// entries is sorted by time, and ids has the same revocations.
	entries []*revocation
	ids     map[wamp.ID]struct{}
	bytes   int
	// droppedUntil is the time of the newest revocation that has made room for another.
	droppedUntil time.Time
}

func (r *revocation) size() int {
	v := &r.eviction
	return revocationOverhead + len(r.topic) + len(v.AuthID) + len(v.AuthRole) + len(v.Reason) + len(v.Message)
}

// add stores r, and reports whether it is new and whether it has found room. To make room, it drops the oldest revocations, but none
// after keepSince.
func (l *revocationLog) add(r *revocation, keepSince time.Time) (isNew, kept bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.ids[r.id]; known {
		return false, true
	}
	room := maxRevocationBytes - r.size()
	for room >= 0 && l.bytes > room && !l.entries[0].at.After(keepSince) {
		l.dropOldest()
	}
	if l.bytes > room {
		return true, false
	}
	position, _ := slices.BinarySearchFunc(l.entries, r.at, func(entry *revocation, at time.Time) int {
		if entry.at.After(at) {
			return 1
		}
		return -1
	})
	l.entries = slices.Insert(l.entries, position, r)
	if l.ids == nil {
		l.ids = map[wamp.ID]struct{}{}
	}
	l.ids[r.id] = struct{}{}
	l.bytes += r.size()
	return true, true
}

func (l *revocationLog) dropOldest() {
	oldest := l.entries[0]
	l.entries[0] = nil
	l.entries = l.entries[1:]
	delete(l.ids, oldest.id)
	l.bytes -= oldest.size()
	l.droppedUntil = oldest.at
}

func (l *revocationLog) contains(id wamp.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.ids[id]
	return known
}

// hasSeen reports whether the log has the revocation with this id and time, or has dropped those of that time.
func (l *revocationLog) hasSeen(id wamp.ID, at time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.ids[id]
	return known || at.Before(l.droppedUntil.Add(copyDelayMargin))
}

func (l *revocationLog) all() []*revocation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.entries)
}
