package report

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
)

// recordDelays adds a history entry for each procedure whose calls have delayed a handover. If the same handover is still
// waiting, its entry is extended instead. Called with mu held.
func (r *Recorder) recordDelays(now time.Time) {
	maps.DeleteFunc(r.handoverDelays, func(_ view.Subject, c *incidents.Change) bool {
		return now.Sub(c.Until) > incidents.MaxDelayReportInterval
	})
	for _, group := range r.reporter.realms.Calls.Groups(calllog.HandoverDelayed) {
		if group.Declaration == nil || now.Sub(group.Last) > incidents.MaxDelayReportInterval {
			continue
		}
		procedure := *group.Declaration
		subject, declared := r.reporter.subjectOf(keyOf(procedure))
		if !declared {
			subject = procedure
		}
		known := r.handoverDelays[procedure]
		state := r.subjects[subject]
		switch {
		case known != nil && !group.Last.After(known.Until):
		case known != nil && (state == nil || state.lastDisruption.Before(known.At)): // the handover that is already recorded is still delayed
			known.Until = group.Last
			r.log.UpdateProblem(*known)
		default:
			r.handoverDelays[procedure] = &incidents.Change{
				At: group.Last, Until: group.Last, Kind: incidents.HandoverDelayed, Subject: subject, ID: group.URI, Detail: group.Detail,
			}
			r.add(*r.handoverDelays[procedure])
		}
	}
}
