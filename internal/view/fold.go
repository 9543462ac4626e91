package view

import (
	"reflect"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Changes lists the procedures and services of a Report that one line of the state stream has changed.
type Changes struct {
	Procedures []ProcedureKey
	// Services holds the IDs of the changed WampServices.
	Services []string
}

// KeyOf returns the key of a registered procedure.
func KeyOf(p *v1alpha1.RouterProcedureState) ProcedureKey {
	return ProcedureKey{Realm: p.Realm, URI: p.URI, Match: p.Match}
}

// Fold merges a line of a router's state stream into the report. A line with the full state (line.Complete) replaces the
// report's maps, and any other line updates them. Lines before the first full state are ignored; applied is then false.
func (r *Report) Fold(line *v1alpha1.RouterState) (changes Changes, applied bool) {
	if r.Procedures == nil && !line.Complete {
		return changes, false
	}
	switch {
	case line.Router != nil:
		r.Router = line.Router
	case r.Router == nil:
		r.Router = &v1alpha1.RouterReplicaState{}
	}
	r.Procedures, changes.Procedures = applyEntries(r.Procedures, line.Procedures, line.Complete, func(p *v1alpha1.RouterProcedureState) (ProcedureKey, bool) {
		p.ChangedAgo = 0
		return KeyOf(p), len(p.Callees) > 0
	})
	r.Services, changes.Services = applyEntries(r.Services, line.Services, line.Complete, func(s *v1alpha1.RouterServiceState) (string, bool) {
		s.ChangedAgo = 0
		return s.Service, len(s.Instances) > 0
	})
	return changes, true
}

// applyEntries adds entries to the map before, or replaces its content if complete is true. It also returns the keys that
// changed. The function prepare clears the fields that must not be compared, and returns an entry's key and whether the
// entry still exists.
func applyEntries[Key comparable, Entry any](before map[Key]Entry, entries []Entry, complete bool, prepare func(*Entry) (Key, bool)) (after map[Key]Entry, changed []Key) {
	after = before
	if complete || after == nil {
		after = make(map[Key]Entry, len(entries))
	}
	for _, entry := range entries {
		key, exists := prepare(&entry)
		old, existed := before[key]
		if exists && (!existed || !reflect.DeepEqual(old, entry)) || !exists && existed && !complete {
			changed = append(changed, key)
		}
		if exists {
			after[key] = entry
		} else {
			delete(after, key)
		}
	}
	if complete {
		for key := range before {
			if _, still := after[key]; !still {
				changed = append(changed, key)
			}
		}
	}
	return after, changed
}
