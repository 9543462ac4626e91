package view

import (
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
)

const (
	// minRepeats is how many times a job must fail, or an instance crash, before a problem is reported.
	minRepeats = 3
	// repeatMargin is added to the expected time until the next failure, before a series of failures is considered over.
	repeatMargin = 10 * time.Second
	// ProblemShownFor is how long a problem stays reported after the last denied call, unanswered log-in or refusal by a full
	// router.
	ProblemShownFor = time.Minute
	// JobAbsentAfter is how long instances must have requested the lease for a background job, with none of them holding it,
	// before the job is reported as not running.
	JobAbsentAfter = 8 * time.Second
	// MaxJobPause and MaxCrashPause are the longest gaps within one series of job failures or crashes. The client libraries
	// restart a failed job after at most 30 s, and Kubernetes a crashed container after at most five minutes.
	MaxJobPause   = time.Minute
	MaxCrashPause = 6 * time.Minute
)

// FailureSeries is a series of failures of one job or instance. The zero value is empty.
type FailureSeries struct {
	Instance    string
	Count       uint64
	First, Last time.Time
	// pause is the time between the last two failures.
	pause time.Duration
}

// Add adds a failure. After a pause of more than maxPause it begins a new series.
func (s *FailureSeries) Add(instance string, at time.Time, maxPause time.Duration) {
	pause := at.Sub(s.Last)
	if pause > maxPause {
		*s = FailureSeries{First: at}
		pause = 0
	}
	s.Instance = instance
	s.Count++
	s.Last = at
	s.pause = pause
}

// isOngoing reports whether there have been at least minRepeats failures, and the last is so recent that another may follow
// after the next restart. It assumes that the restart backoff doubles each time.
func (s *FailureSeries) isOngoing(now time.Time, maxPause time.Duration) bool {
	return s.Count >= minRepeats && now.Sub(s.Last) <= min(2*s.pause+repeatMargin, maxPause)
}

// EvaluateCrashes returns a problem if an instance keeps crashing.
func EvaluateCrashes(subject Subject, crashes *FailureSeries, now time.Time) []Problem {
	if !crashes.isOngoing(now, MaxCrashPause) {
		return nil
	}
	return []Problem{{
		Reason: CalleeCrashes, Subject: subject, Summary: "an instance keeps crashing", Since: crashes.First, Last: crashes.Last,
		Text: fmt.Sprintf("The connection of %s has ended %d times without GOODBYE. "+
			"The instance may have crashed, blocked its event loop or lost its network. Read its log, and that of its previous run.", crashes.Instance, crashes.Count),
	}}
}

// EvaluateJobFailures returns a problem if a service's background job keeps failing.
func EvaluateJobFailures(subject Subject, failures *FailureSeries, now time.Time) []Problem {
	if !failures.isOngoing(now, MaxJobPause) {
		return nil
	}
	return []Problem{{
		Reason: JobFails, Subject: subject, Summary: "the job keeps failing", Since: failures.First, Last: failures.Last,
		Text: fmt.Sprintf("The job has failed %d times, last at %s. The log of that instance has the error.", failures.Count, failures.Instance),
	}}
}

// JobWithoutLease returns the problem that a service's background job runs nowhere, because no instance holds its lease. The
// argument waiting names an instance that has requested the lease.
func JobWithoutLease(subject Subject, waiting string, since time.Time) Problem {
	return Problem{
		Reason: JobNotRunning, Subject: subject, Summary: "the job runs nowhere", Since: since,
		Text: waiting + " waits for the lease, and no instance holds it. Check whether the active instance has the job, or switch over.",
	}
}

// JobRefused returns the problem that a background job runs nowhere, because instance requests the lease for a procedure
// (uri) that has no lease.
func JobRefused(subject Subject, instance, uri string, since time.Time) Problem {
	return Problem{
		Reason: JobNotRunning, Subject: subject, Summary: "a job runs nowhere", Since: since,
		Text: fmt.Sprintf("%s asks for the lease of %s, which has none. List that procedure in a WampService.", instance, uri),
	}
}

// EvaluateDenials returns a problem if at least minAffectedCalls calls were denied after a permission was removed. groups
// must be the subject's groups with CausePermissionRemoved.
func EvaluateDenials(subject Subject, groups []CallGroup) []Problem {
	p := Problem{Reason: CallsDenied, Subject: subject, Summary: "calls are denied"}
	var denied uint64
	var most *CallGroup
	for i := range groups {
		group := &groups[i]
		denied += group.Count
		if most == nil || group.Count > most.Count {
			most = group
		}
		if group.Last.After(p.Last) {
			p.Last = group.Last
		}
	}
	if denied < minAffectedCalls {
		return nil
	}
	p.Since = most.First
	p.Cause = fmt.Sprintf("the role %s may no longer call %s", most.Role, most.URI)
	p.Text = fmt.Sprintf("The role %s could call %s until its permissions were changed. Restore %s in the WampRealm, or stop the callers.",
		most.Role, most.URI, strings.TrimSpace("the permission "+most.Permission))
	return []Problem{p}
}

// RouterFullProblem returns the problem of a router that refuses clients because it has reached a limit of its own.
func RouterFullProblem(router, limit string, refused uint64, since, last time.Time) Problem {
	what := "connection"
	if limit == "limits.memory" {
		what = "request"
	}
	return Problem{
		Reason: RouterFull, Router: router, Summary: router + " is full", Cause: limit, Since: since, Last: last,
		Text: fmt.Sprintf("The router has refused %s because of %s. Raise that limit, or reduce the load.", phrase.Count(refused, what), limit),
	}
}
