package view

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

const (
	// MissedEventsShownFor is how long it stays reported that a background job has missed events, or may have.
	MissedEventsShownFor = 5 * time.Minute
	// minBacklog is the number of unhandled events from which a background job is reported as behind.
	minBacklog = 10
	// backlogWarningFraction is the fraction of the event history that a job's backlog may use before its notice becomes a warning.
	// The alert WampJobFallsBehind has the same threshold.
	backlogWarningFraction = 0.5
	// maxJobProgressNotices is the maximum number of notices that JobProgressNotices returns.
	maxJobProgressNotices = 10

	historyAdvice = "Raise the limit of the topic's eventHistory above the largest backlog, or make the job faster."
)

// The reasons for notices about a background job that lags behind its events, or may have missed some.
const (
	JobBehind Reason = "JobBehind"
	JobGap    Reason = "JobGap"
)

// JobProgress describes how far a service's background job has consumed the events of a topic or pattern.
type JobProgress struct {
	Subject
	Topic string `json:"topic"`
	// Backlog is the number of events that the job has yet to handle.
	Backlog int `json:"backlog"`
	// HistoryFraction is the fraction of the event history, from 0 to 1, that another instance would have to replay to take
	// over the job. It is 0 without a history.
	HistoryFraction float64 `json:"historyShare"`
	// BacklogExceedsHistory is true if the event history has already dropped an event that the job has not handled.
	BacklogExceedsHistory bool `json:"uncovered,omitempty"`
	// LastPossibleLoss is when the job was last notified that it may have missed events. LastLoss is when it last certainly missed
	// some.
	LastPossibleLoss time.Time `json:"lastGap,omitzero"`
	LastLoss         time.Time `json:"lastLoss,omitzero"`
}

// MergeJobProgress combines the routers' reports on background jobs into one entry for each service and topic, with the
// worst values reported. The result is sorted by service and topic.
func MergeJobProgress(all []JobProgress) []JobProgress {
	order := func(a, b JobProgress) int {
		return cmp.Or(
			cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Service, b.Service), cmp.Compare(a.URI, b.URI),
			cmp.Compare(a.Match, b.Match), cmp.Compare(a.Topic, b.Topic),
		)
	}
	var merged []JobProgress
	for _, r := range slices.SortedFunc(slices.Values(all), order) {
		if len(merged) == 0 || order(merged[len(merged)-1], r) != 0 {
			merged = append(merged, r)
			continue
		}
		known := &merged[len(merged)-1]
		known.Backlog = max(known.Backlog, r.Backlog)
		known.HistoryFraction = max(known.HistoryFraction, r.HistoryFraction)
		known.BacklogExceedsHistory = known.BacklogExceedsHistory || r.BacklogExceedsHistory
		if r.LastPossibleLoss.After(known.LastPossibleLoss) {
			known.LastPossibleLoss = r.LastPossibleLoss
		}
		if r.LastLoss.After(known.LastLoss) {
			known.LastLoss = r.LastLoss
		}
	}
	return merged
}

// EvaluateJobProgress returns the problems of jobs that have lost events, or would lose some if they stopped now.
func EvaluateJobProgress(readings []JobProgress, now time.Time) []Problem {
	var found []Problem
	for _, r := range readings {
		if now.Sub(r.LastLoss) < MissedEventsShownFor {
			found = append(found, Problem{
				Reason: JobLostEvents, Subject: r.Subject, Summary: "the job has lost events", Since: r.LastLoss, Last: r.LastLoss,
				Text: fmt.Sprintf("The history dropped events of %s before the job had handled them. %s", r.Topic, historyAdvice),
			})
		}
		if r.BacklogExceedsHistory {
			found = append(found, Problem{
				Reason: JobBehindHistory, Subject: r.Subject, Summary: "the job is further behind than the history reaches",
				Text: r.describeBacklog() + " It loses some if it stops now, so postpone rollouts until it has caught up. " + historyAdvice,
			})
		}
	}
	return found
}

// JobProgressNotices returns notices about background jobs that are behind or may have missed events. It omits the cases
// that EvaluateJobProgress reports as problems. The job whose backlog fills most of the event history comes first.
func JobProgressNotices(readings []JobProgress, now time.Time) []Problem {
	byShare := func(a, b JobProgress) int { return cmp.Compare(b.HistoryFraction, a.HistoryFraction) }
	var found []Problem
	for _, r := range slices.SortedStableFunc(slices.Values(readings), byShare) {
		if !r.BacklogExceedsHistory && (r.Backlog >= minBacklog || r.HistoryFraction > backlogWarningFraction) {
			found = append(found, r.backlogNotice())
		}
		if now.Sub(r.LastPossibleLoss) < MissedEventsShownFor && now.Sub(r.LastLoss) >= MissedEventsShownFor {
			found = append(found, Problem{
				Reason: JobGap, Subject: r.Subject, Summary: "the job may have missed events", Since: r.LastPossibleLoss, Last: r.LastPossibleLoss,
				Text: fmt.Sprintf("It got a gap notice for %s. A router was lost, or the topic has no eventHistory of its own.", r.Topic),
			})
		}
	}
	return found[:min(len(found), maxJobProgressNotices)]
}

func (j *JobProgress) backlogNotice() Problem {
	p := Problem{Reason: JobBehind, Subject: j.Subject, Summary: "the job is behind", Text: j.describeBacklog()}
	if j.HistoryFraction > 0 {
		p.Text += fmt.Sprintf(" That takes %.0f%% of the history.", 100*j.HistoryFraction)
	}
	if j.HistoryFraction > backlogWarningFraction {
		p.Summary = "the job's backlog may outgrow the history"
		p.Text += " " + historyAdvice
	}
	return p
}

func (j *JobProgress) describeBacklog() string {
	return fmt.Sprintf("The job has yet to handle %s of %s.", phrase.Count(j.Backlog, "event"), j.Topic)
}
