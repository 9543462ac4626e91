package view

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// CallsUnanswered is the reason of the notice for KeptPlaces. That is no problem, because the callee may still work on them.
const CallsUnanswered Reason = "CallsUnanswered"

const (
	// KeptPlaceAge is how long ago a call must have ended to count in KeptPlaces. Healthy callees answer a little late too.
	KeptPlaceAge = 10 * time.Second
	// maxKeptPlaceNotices is how many KeptPlaces are notices.
	maxKeptPlaceNotices = 10
)

// KeptPlaces describes the calls of a procedure that have ended for their callers, and still count for the concurrency of
// callees that have not answered them.
type KeptPlaces struct {
	Subject
	Calls int `json:"calls"`
	// OldestMillis is how long ago the oldest call ended. Instance and Session name its callee.
	OldestMillis int64  `json:"oldestMillis"`
	Instance     string `json:"instance,omitempty"`
	Session      uint64 `json:"session"`
	// Unbounded reports that some of the places stay until the callee answers or leaves.
	Unbounded bool `json:"unbounded,omitempty"`
}

// Add adds further calls of the procedure.
func (k *KeptPlaces) Add(more KeptPlaces) {
	k.Calls += more.Calls
	k.Unbounded = k.Unbounded || more.Unbounded
	if more.OldestMillis > k.OldestMillis {
		k.OldestMillis = more.OldestMillis
		k.Instance = more.Instance
		k.Session = more.Session
	}
}

// MergeKeptPlaces returns one entry for each subject. It returns at most MaxProblems, those with the most calls first.
func MergeKeptPlaces(parts []KeptPlaces) []KeptPlaces {
	bySubject := map[Subject]KeptPlaces{}
	for _, part := range parts {
		part.Add(bySubject[part.Subject])
		bySubject[part.Subject] = part
	}
	all := slices.SortedFunc(maps.Values(bySubject), func(a, b KeptPlaces) int {
		return cmp.Or(cmp.Compare(b.Calls, a.Calls), cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
	})
	return all[:min(len(all), MaxProblems)]
}

// KeptPlaceNotices returns the notices for the first entries of a result of MergeKeptPlaces.
func KeptPlaceNotices(all []KeptPlaces) []Problem {
	var found []Problem
	for _, k := range all[:min(len(all), maxKeptPlaceNotices)] {
		ago := (time.Duration(k.OldestMillis) * time.Millisecond).Truncate(time.Second)
		text := fmt.Sprintf("Callees have not answered %s that timed out or got canceled. The oldest ended %v ago, at %q (session %d).",
			count(uint64(k.Calls), "call"), ago, k.Instance, k.Session)
		if k.Unbounded {
			text += " Restart that callee if its work does not go on. With queue and timeout, routers free the places of future calls."
		}
		found = append(found, Problem{Reason: CallsUnanswered, Subject: k.Subject, Summary: "unanswered calls use up concurrency", Text: text})
	}
	if more := len(all) - len(found); more > 0 {
		found[len(found)-1].Text += " Not shown: " + count(uint64(more), "similar notice") + "."
	}
	return found
}
