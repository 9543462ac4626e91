package report

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/calllog"
)

// recordDelays adds a history entry for each procedure whose calls have delayed a handover. If the same handover is still
// waiting, its entry is extended instead. Called with mu held.
func (r *Recorder) recordDelays(now time.Time) {
	maps.DeleteFunc(r.delays, func(_ view.Subject, c *incidents.Change) bool { return now.Sub(c.Until) > incidents.DelayRepeatsWithin })
	for _, group := range r.reporter.realms.Calls.Groups(calllog.HandoverDelayed) {
		if group.Declared == nil || now.Sub(group.Last) > incidents.DelayRepeatsWithin {
			continue
		}
		procedure := *group.Declared
		subject, declared := r.reporter.subjectOf(keyOf(procedure))
		if !declared {
			subject = procedure
		}
		known := r.delays[procedure]
		state := r.subjects[subject]
		switch {
		case known != nil && !group.Last.After(known.Until):
		case known != nil && (state == nil || state.lastDisruption.Before(known.At)): // still the same handover
			known.Until = group.Last
			r.log.Extend(*known)
		default:
			r.delays[procedure] = &incidents.Change{
				At: group.Last, Until: group.Last, Kind: incidents.HandoverDelayed, Subject: subject, ID: group.URI, Detail: group.Detail,
			}
			r.add(*r.delays[procedure])
		}
	}
}
