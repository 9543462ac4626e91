package calllog

import (
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// maxRefusals is the most refused registrations that are kept.
	maxRefusals = 200
	// maxReason is how many bytes are kept of the reason for a refusal. It includes the URI, and ends with the remedy.
	maxReason = 4 * MaxText
)

// Refusal is a REGISTER of a declared procedure that this router has refused.
type Refusal struct {
	Realm     string
	Procedure Pattern
	Session   uint64
	// Instance is the callee's instance name, or else its authid. Reason is the text of the error that it got.
	Instance, Reason string
	// At is when the REGISTER was refused. AddRefusal sets it.
	At time.Time
}

type refusals struct {
	mu sync.Mutex
	// list has the latest refusal for each procedure and instance, the oldest first.
	list []Refusal
}

// AddRefusal records a refused REGISTER. It copies the strings that it keeps. l may be nil.
func (l *Log) AddRefusal(r Refusal) {
	if l == nil {
		return
	}
	r.At = time.Now()
	r.Procedure.URI = strings.Clone(r.Procedure.URI)
	r.Instance = cloneAsValidUTF8(truncate(r.Instance))
	r.Reason = cloneAsValidUTF8(r.Reason[:min(len(r.Reason), maxReason)])
	all := &l.refusals
	all.mu.Lock()
	defer all.mu.Unlock()
	all.list = slices.DeleteFunc(all.list, func(known Refusal) bool {
		return known.Procedure == r.Procedure && known.Instance == r.Instance && known.Realm == r.Realm
	})
	if len(all.list) == maxRefusals {
		all.list = slices.Delete(all.list, 0, 1)
	}
	all.list = append(all.list, r)
}

// Refusals forgets the refused registrations for which isOver returns true, and returns the others, the oldest first. No lock is
// held while isOver runs.
func (l *Log) Refusals(isOver func(Refusal) bool) []Refusal {
	all := &l.refusals
	all.mu.Lock()
	list := slices.Clone(all.list)
	all.mu.Unlock()
	over := map[Refusal]bool{}
	for _, refusal := range list {
		over[refusal] = isOver(refusal)
	}
	forgotten := func(r Refusal) bool { return over[r] }
	all.mu.Lock()
	defer all.mu.Unlock()
	all.list = slices.DeleteFunc(all.list, forgotten)
	return slices.DeleteFunc(list, forgotten)
}
