// Package diagnosis checks that `wamp status` helps an administrator to find a broken router or network link.
//
// If such a fault has made calls hang or fail for 15 s, the status must name it: see [Watch]. Without such a fault, the
// status must blame neither a router nor a link: see [Status.CheckHealthySince].
package diagnosis

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Fault identifies an injected fault by the name of the broken router, or by the two routers of a broken link.
type Fault []string

// Status holds the statements of `wamp status` about routers and links. Statements about failed calls are only symptoms, and are left
// out.
type Status []statement

type statement struct {
	Summary string
	// Last is when the condition was last observed, or zero if it is ongoing.
	Last time.Time
}

func (s statement) String() string { return s.Summary }

var blames = regexp.MustCompile(`\blink\b|only through|not connected to|in a minority|did not respond|not joined|short of CPU|was lost`)

// Parse reads the output of `wamp status -o json`. The command identifies an unresponsive router by its address, so names maps each
// address to the router's name.
func Parse(output string, names map[string]string) (Status, error) {
	for address, name := range names {
		output = strings.ReplaceAll(output, address, name)
	}
	var parsed struct {
		Findings          []string
		Problems, Notices Status
	}
	if err := json.Unmarshal([]byte(output), &parsed); err != nil {
		return nil, fmt.Errorf("reading the output of wamp status: %w", err)
	}
	all := slices.Concat(parsed.Problems, parsed.Notices)
	for _, finding := range parsed.Findings {
		summary, _, _ := strings.Cut(finding, ": ")
		all = append(all, statement{Summary: summary})
	}
	return slices.DeleteFunc(all, func(s statement) bool { return !blames.MatchString(s.Summary) }), nil
}

// Since returns the status without the statements that ended before t.
func (s Status) Since(t time.Time) Status {
	return slices.DeleteFunc(slices.Clone(s), func(one statement) bool { return !one.Last.IsZero() && one.Last.Before(t) })
}

// CheckNames returns an error unless one sentence names all routers of one of the faults.
func (s Status) CheckNames(faults ...Fault) error {
	for _, one := range s {
		words := strings.Fields(strings.ReplaceAll(one.Summary, ",", " "))
		for _, fault := range faults {
			if !slices.ContainsFunc(fault, func(router string) bool { return !slices.Contains(words, router) }) {
				return nil
			}
		}
	}
	return fmt.Errorf("wamp status does not point to %v; of routers and links it says %q", faults, s)
}

// CheckHealthySince returns an error if the status blames a router or a link for anything after a time.
func (s Status) CheckHealthySince(t time.Time) error {
	if recent := s.Since(t); len(recent) > 0 {
		return fmt.Errorf("routers and network are healthy, and wamp status says %q", recent)
	}
	return nil
}
