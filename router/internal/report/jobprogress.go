package report

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/meta"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A job's backlog of unread events is shown until its next lease request, or the end of its session. A gap in its events is
// shown for view.MissedEventsShownFor. Both this router and the client remember the gap for that long, so it survives a restart of
// either.

// noteProgress stores how far a job has read its topics, which the callback measure computes. Any client can claim to read
// events, so the callback runs only if the job's lease requests have been accepted.
func (j *Jobs) noteProgress(key jobKey, measure func() []meta.TopicProgress) {
	j.mu.Lock()
	known := j.accepted[key]
	j.mu.Unlock()
	if known == nil {
		return
	}
	readings := measure()
	j.mu.Lock()
	defer j.mu.Unlock()
	known.topicProgress = readings
	for _, r := range readings {
		if time.Since(r.LastGap) < view.MissedEventsShownFor {
			gap := view.JobProgress{Topic: r.Topic, LastPossibleLoss: r.LastGap, LastLoss: r.LastLoss}
			gaps := view.MergeJobProgress(append(j.eventGaps[key.procedure], gap))
			j.eventGaps[key.procedure] = gaps[:min(len(gaps), meta.MaxProgressTopics)]
		}
	}
}

// recentGaps returns copies of the recent reports that a background job may have missed events, keyed by the procedure whose
// lease the job uses. It drops reports older than view.MissedEventsShownFor.
func (j *Jobs) recentGaps(now time.Time) map[registry.ProcedureKey][]view.JobProgress {
	j.mu.Lock()
	defer j.mu.Unlock()
	recent := map[registry.ProcedureKey][]view.JobProgress{}
	for procedure, gaps := range j.eventGaps {
		gaps = slices.DeleteFunc(gaps, func(r view.JobProgress) bool { return now.Sub(r.LastPossibleLoss) >= view.MissedEventsShownFor })
		j.eventGaps[procedure] = gaps
		recent[procedure] = slices.Clone(gaps)
	}
	maps.DeleteFunc(j.eventGaps, func(_ registry.ProcedureKey, gaps []view.JobProgress) bool { return len(gaps) == 0 })
	return recent
}

// JobProgress returns how far the jobs of this router's sessions have read their topics.
func (f *ProblemFinder) JobProgress() []view.JobProgress {
	now := time.Now()
	byProcedure := f.recorder.Jobs.recentGaps(now)
	accepted, _ := f.recorder.Jobs.current(now)
	for key, one := range accepted {
		if _, connected := f.reporter.instanceName(key.session); !connected {
			continue
		}
		for _, r := range one.topicProgress {
			backlog := view.JobProgress{Topic: r.Topic, Backlog: r.Events, HistoryFraction: r.Share, BacklogExceedsHistory: r.Evicted}
			byProcedure[key.procedure] = append(byProcedure[key.procedure], backlog)
		}
	}
	var all []view.JobProgress
	for procedure, readings := range byProcedure {
		subject, declared := f.reporter.subjectOf(procedure)
		if !declared {
			continue
		}
		for _, r := range readings {
			r.Subject = subject
			all = append(all, r)
		}
	}
	return view.MergeJobProgress(all)
}
