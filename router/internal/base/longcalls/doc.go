// Package longcalls has the rules for what a planned handover does with long calls: which procedures it pauses, and which
// streams count as endless. It reads no clock and takes no lock.
//
// The dealer keeps a [History] for each registration, and describes each open invocation as a [Call]. The election sums these up
// with [ByProcedure], and asks [Pauses.Plan] at each tick. A stopping router has its own planner and its own history, in package
// departure. The two differ, and merging them would change which calls of a released program wait or fail.
//
// # Thresholds
//
// Released programs rely on these values. A name with a package is declared there.
//
//	threshold                 value           reason
//	RunOutAge                 250 ms          most calls have ended by then; an older one runs out before all calls are paused
//	QuickCall                 1 s             other calls can wait this long for a call without harm
//	MaxFullPause              3 s             a call that turns out to be long holds up all procedures no longer than this
//	AffordablePause           8 s             a call can wait this long and still end within the packages' timeout of 10 s
//	EndlessAfter              3 × limit       an import gets a minute by default; the limit is finishWithin or drainTimeout
//	crowd                     3 calls         two long calls overlap by chance, three show that a procedure leaves no gap
//	outlierFactor             3 × duration    a call that is this much longer than the last two is no reason to pause them
//	gapPatience               2 × limit       a handover that has found no gap by then pauses quick procedures too
//	timeoutMemory             1 min           the timeout of a long call must not hide those of the quick calls around it
//	dealer.gapLength          250 ms          the election needs a few ticks to notice that a long call has ended
//	dealer.gapEvery           1 s             gaps must not add up to a pause
//	election.callbacksAfter   250 ms          a call that is still open then may be waiting for a call back
//	election.partnerPatience  3 × limit       holders that merge wait this long for a moment that suits them all
//	election.maxLateCall      5 min           a switchover does not fail for a call that it has let begin, unless that hangs
//	departure.blockingAge     500 ms          an older call may be waiting for another registration, so those serve again
//	departure.maxOwnPause     1.5 s           an older call is unlikely to end soon, so its own registration serves again
//	departure.maxAttempt      2 s             an attempt holds the session's own calls for about this long at most
//	departure.rest            1.5 s           waiting calls are served between two attempts
//	departure.LastAttempt     2.5 s           ordinary calls can still end if the session gets no work this long before its deadline
//	realms.reportedDelay      3 s             a shorter rest of a job is not worth a report
package longcalls
