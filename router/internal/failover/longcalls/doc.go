// Package longcalls decides how a planned handover treats long calls: which procedures it pauses, and which streams it
// considers endless. A gap is a moment at which no long call is open. The package reads no clock and takes no lock.
//
// The dealer keeps a [History] for each registration, and describes each open invocation as a [Call]. The election groups
// the calls with [ByProcedure], and calls [Pauses.Plan] at each tick. A stopping router has its own planner and history, in
// package departure. The two planners differ, and merging them would change which calls of existing applications wait or
// fail.
//
// # Thresholds
//
// Existing applications rely on the following values. A qualified name is declared in that other package.
//
//	threshold                        value         reason
//	LongCallAge                      250 ms        most calls have ended by then; an older call may finish before all are paused
//	MaxQuickDuration                 1 s           other calls can wait this long for a call without harm
//	MaxFullPause                     3 s           a call that turns out to be long blocks all procedures no longer than this
//	MaxSafePause                     8 s           a call can wait this long and still end within a timeout of 10 s
//	EndlessStreamFactor              3 × limit     an import gets a minute by default; the limit is finishWithin or drainTimeout
//	continuousLoadCalls              3 calls       two long calls overlap by chance, three show that a procedure is never idle
//	outlierFactor                    3 × duration  a call this much longer than the last two is no reason to pause its procedure
//	idleWaitFactor                   2 × limit     a handover that has found no gap by then pauses quick procedures too
//	timeoutRetention                 1 min         a long call's timeout must not hide the timeouts of quick calls around it
//	dealer.handoverPauseLength       250 ms        the election needs a few ticks to notice that a long call has ended
//	dealer.minHandoverPauseInterval  1 s           the short pauses after long calls must not add up to a continuous pause
//	election.allowCallbacksAfter     250 ms        a call that is still open then may be waiting for a callback
//	election.mergeTimeoutFactor      3 × limit     holders of merging elections wait this long for a common gap
//	election.lateCallTimeout         5 min         a call that began during a switchover fails it only if the call hangs
//	departure.longInvocationAge      500 ms        an older call may be waiting for another registration, so the others resume
//	departure.maxRegistrationPause   1.5 s         an older call is unlikely to end soon, so its own registration resumes
//	departure.maxAttemptDuration     2 s           an attempt holds the session's own calls for about this long at most
//	departure.minRetryDelay          1.5 s         waiting calls are served between two attempts
//	departure.FinalAttemptLead       2.5 s         ordinary calls can still end if new work stops this long before the deadline
//	realms.minReportedDelay          3 s           a shorter interruption of a job is not worth a report
package longcalls
