package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file loads and saves the state of Service.WhileActive when the router says so. Package wampext describes the protocol.

const (
	noStateText = "WhileActive needs routers of wamp-operator 0.17.0 or later: upgrade them"
	// electionWait is how long a stopping service with unsaved state waits to be elected again.
	electionWait = 5 * time.Second
)

var errMissedEvents = errors.New("WhileActive has not saved the effects of all events")

// stateStep is the router's latest notice in the session s, which is nil while there is none.
type stateStep struct {
	wampext.StateNotice
	s        *session
	answered bool
	// backlogDue is when a load stops waiting for the standby's events.
	backlogDue time.Time
}

// keeper follows the router's notices. It outlives sessions, so that an instance that stays active keeps its state.
type keeper struct {
	state      StateFunc
	procedures []any
	timeline   *timeline
	// awaitJobs returns when no job runs.
	awaitJobs func()
	// refusal is why calls and jobs must not run, or nil if an election covers the service.
	refusal atomic.Pointer[string]

	mu     sync.Mutex
	step   *stateStep
	tenure *Tenure
	// outdated is true if another instance may have been active since tenure loaded.
	outdated bool
	delays   *backoff.ExponentialBackOff
	// failed is the step whose load has failed, until the back-off ends at retryAt.
	failed   *stateStep
	retryAt  time.Time
	stopping bool
	// changed is closed and replaced at each change.
	changed chan struct{}
}

func newKeeper(state StateFunc, procedures []*leaseCandidate, t *timeline, awaitJobs func()) *keeper {
	k := &keeper{
		state: state, timeline: t, awaitJobs: awaitJobs, step: &stateStep{},
		delays: newBackoff(firstJobBackoff, maxJobBackoff), changed: make(chan struct{}),
	}
	for _, p := range procedures {
		k.procedures = append(k.procedures, []any{p.uri, p.match})
	}
	return k
}

// update calls change with k.mu held, and wakes run and finish.
func (k *keeper) update(change func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	change()
	k.wake()
}

func (k *keeper) wake() {
	close(k.changed)
	k.changed = make(chan struct{})
}

// beginSession must precede the first REGISTER of s. It waits for the router's answer.
func (k *keeper) beginSession(s *session) {
	if !s.abilities.KeepsState {
		k.update(func() { k.follow(s, wampext.StateNotice{Step: wampext.StateUnelected, Message: noStateText}) })
		return
	}
	k.update(func() { k.follow(s, wampext.StateNotice{Step: wampext.StateWait}) })
	k.announce(s)
}

func (k *keeper) endSession() {
	k.update(func() {
		k.step = &stateStep{}
		k.timeline.interrupt()
	})
}

func (k *keeper) handleNotice(s *session, n wampext.StateNotice) {
	n.Step = wampext.StateStep(strings.Clone(string(n.Step)))
	n.Message = strings.Clone(n.Message)
	k.update(func() {
		switch {
		case s != k.step.s:
			return
		case k.tenure == nil:
		case n.Step == wampext.StateStandby, k.tenure.Term() < n.Since:
			k.giveUpState("another instance may have been active")
		case n.Term != 0:
			k.tenure.term.Store(n.Term)
			if n.Step == wampext.StateFinish && k.step.Step != wampext.StateFinish && k.hasState() && k.tenure.isLoaded() {
				k.timeline.change(roleActive) // the events that have waited for the election belong in the save
			}
		}
		k.follow(s, n)
	})
}

// follow makes n the present step. k.mu must be held.
func (k *keeper) follow(s *session, n wampext.StateNotice) {
	k.step = &stateStep{StateNotice: n, s: s, backlogDue: time.Now().Add(n.Within)}
	if n.Step != wampext.StateUnelected {
		k.refusal.Store(nil)
	} else if before := k.refusal.Swap(&n.Message); before == nil || *before != n.Message {
		slog.Error(n.Message)
	}
	if n.Step == wampext.StateUnelected || n.Step == wampext.StateStandby {
		k.timeline.change(roleStandby)
	} else {
		k.timeline.change(roleUndecided)
	}
}

// giveUpState makes run drop the state without a save. k.mu must be held.
func (k *keeper) giveUpState(reason string) {
	if k.hasState() && k.tenure.isLoaded() {
		slog.Warn("WAMP service does not save its state", "term", k.tenure.Term(), "reason", reason)
		k.timeline.losses.record(errors.New("WhileActive has not saved the state: " + reason))
	}
	k.outdated = true
	k.timeline.interrupt()
}

// hasState reports whether the instance has state that may be current, or loads it. k.mu must be held.
func (k *keeper) hasState() bool { return k.tenure != nil && !k.outdated }

// run takes the steps that are due, until ctx ends. That also ends the context of the StateFunc.
func (k *keeper) run(ctx context.Context) {
	for ctx.Err() == nil {
		k.mu.Lock()
		act := k.nextAction(ctx)
		k.mu.Unlock()
		act()
	}
}

// nextAction changes k for the next step that is due, and returns what remains to be done without k.mu, which must be held.
func (k *keeper) nextAction(ctx context.Context) func() {
	step := k.step
	tenure := k.tenure
	loaded := k.hasState() && tenure.isLoaded()
	eventsChanged := k.timeline.nextChange()
	wakeAt := time.Time{}
	switch {
	case tenure != nil && isClosed(tenure.ended):
		return k.endTenure(tenure)
	case tenure != nil && k.outdated && !tenure.isDropped():
		return func() {
			k.awaitJobs()
			tenure.drop()
		}
	case k.failed != nil && !time.Now().Before(k.retryAt):
		k.failed.answered = false
		k.failed = nil
		return func() { k.announce(step.s) }
	case step.Term == 0 || step.answered || (tenure != nil && tenure.isSaving()):
	case step.Step == wampext.StateFinish && loaded && k.timeline.delayed.Load():
	case step.Step == wampext.StateFinish:
		missed := !loaded && k.timeline.hasBacklog(roleUndecided)
		if missed {
			k.noteMissedEvents("the instance hands over before its load has ended")
		}
		return k.report(step, missed)
	case step.Step == wampext.StateSave && loaded:
		return func() { k.save(tenure, step) }
	case step.Step == wampext.StateSave: // nothing is loaded, so nothing has changed
		k.outdated = tenure != nil
		return k.report(step, false)
	case loaded || k.stopping:
		return k.answerLoad(ctx, step, loaded)
	case tenure == nil && time.Now().Before(step.backlogDue) && k.timeline.delaysLoad():
		wakeAt = step.backlogDue
	case tenure == nil:
		return k.load(ctx, step)
	}
	return k.waitForChange(ctx, loaded, eventsChanged, wakeAt)
}

func (k *keeper) load(ctx context.Context, step *stateStep) func() {
	missed := step.Within > 0 && k.timeline.hasBacklog(roleStandby)
	if missed {
		k.timeline.giveUp()
	}
	k.tenure = startTenure(ctx, k.state, step.Term)
	if !missed {
		return func() {}
	}
	slog.Error("WhileActive loads before the standby's events are handled, so that they may take effect twice", "term", step.Term)
	return k.report(&stateStep{Step: wampext.StateFinish, s: step.s}, true)
}

func (k *keeper) noteMissedEvents(reason string) {
	slog.Error(errMissedEvents.Error(), "reason", reason)
	k.timeline.losses.record(fmt.Errorf("%w: %s", errMissedEvents, reason))
}

// waitForChange returns a function that waits until a step may be due. loaded is true if the load is known to have ended.
// wakeAt may be zero.
func (k *keeper) waitForChange(ctx context.Context, loaded bool, eventsChanged <-chan struct{}, wakeAt time.Time) func() {
	changed := k.changed
	var loadEnded, tenureEnded <-chan struct{}
	if k.tenure != nil {
		tenureEnded = k.tenure.ended
	}
	if k.hasState() && !loaded {
		loadEnded = k.tenure.loaded
	}
	var retry, woken <-chan time.Time
	if !wakeAt.IsZero() {
		woken = time.After(time.Until(wakeAt))
	}
	if k.failed != nil {
		retry = time.After(time.Until(k.retryAt))
	}
	return func() {
		select {
		case <-changed:
		case <-loadEnded:
		case <-tenureEnded:
		case <-eventsChanged:
		case <-retry:
		case <-woken:
		case <-ctx.Done():
		}
	}
}

func (k *keeper) answerLoad(ctx context.Context, step *stateStep, loaded bool) func() {
	step.answered = true
	report := func() {}
	if loaded {
		k.delays.Reset()
		k.timeline.change(roleActive)
		report = k.report(step, false)
	}
	if !k.stopping {
		return report
	}
	return func() {
		report()
		// The answer follows the save, for which run must go on.
		go step.s.c.handOver(ctx)
	}
}

func (k *keeper) save(tenure *Tenure, step *stateStep) {
	if k.timeline.delayed.Load() {
		k.noteMissedEvents("their handlers have outlasted failover.finishWithin")
		k.timeline.giveUp()
	}
	k.awaitJobs()
	k.update(func() {
		if k.step == step {
			close(tenure.saveDue)
		}
	})
}

func (k *keeper) endTenure(tenure *Tenure) func() {
	dropped := tenure.isDropped()
	tenure.drop()
	k.tenure = nil
	k.outdated = false
	k.wake()
	switch {
	case tenure.isSaving():
		if tenure.err != nil {
			slog.Error("WhileActive failed to save", "term", tenure.Term(), "error", tenure.err)
			// The error is not wrapped, because programs take context.Canceled for a regular stop.
			k.timeline.losses.record(errors.New("WhileActive has failed to save: " + tenure.err.Error()))
		}
		return k.report(k.stepOf(wampext.StateSave, tenure), tenure.err != nil)
	case !dropped:
		delay := k.delays.NextBackOff()
		slog.Error("WhileActive failed to load", "term", tenure.Term(), "retryIn", delay, "error", tenure.err)
		k.timeline.interrupt()
		k.failed = k.stepOf(wampext.StateLoad, tenure)
		k.retryAt = time.Now().Add(delay)
		return k.report(k.failed, true)
	case tenure.err != nil:
		slog.Error("WhileActive failed to clean up", "term", tenure.Term(), "error", tenure.err)
	}
	return func() {}
}

// stepOf returns the present step if it is of the given kind, and otherwise an earlier one of tenure.
func (k *keeper) stepOf(kind wampext.StateStep, tenure *Tenure) *stateStep {
	if k.step.Step == kind {
		return k.step
	}
	return &stateStep{Step: kind, Term: tenure.Term(), s: k.step.s}
}

// report marks step as answered, and returns the function that tells the router. k.mu must be held.
func (k *keeper) report(step *stateStep, failed bool) func() {
	step.answered = true
	return func() {
		askRouter(step.s, wampext.ReportStateProcedure, string(step.Step), Kwargs{"term": step.Term, "failed": failed})
	}
}

func (k *keeper) announce(s *session) {
	var term uint64
	k.mu.Lock()
	if k.hasState() {
		term = k.tenure.Term()
	}
	k.mu.Unlock()
	askRouter(s, wampext.KeepStateProcedure, k.procedures, Kwargs{"term": term})
}

// askRouter calls a procedure of the router in s, which may be nil. That fails only if s ends, and the next session starts over.
func askRouter(s *session, procedure string, argument any, kwargs Kwargs) {
	if s == nil {
		return
	}
	answer, err := s.roundTrip(s.ctx, requestHead{msgType: wamp.Call, uri: procedure}, &outgoingContent{args: []any{argument}, kwargs: kwargs})
	if err == nil {
		answer.free()
	}
}

// beginStop keeps the service from loading. It gives up a load that is still running.
func (k *keeper) beginStop() {
	k.update(func() {
		k.stopping = true
		k.outdated = k.outdated || (k.tenure != nil && !k.tenure.isLoaded())
	})
}

// isBusy reports whether the StateFunc saves or cleans up.
func (k *keeper) isBusy() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.tenure != nil && (k.tenure.isSaving() || k.tenure.isDropped())
}

// finish waits until the state is saved or cannot be, or closed has ended.
func (k *keeper) finish(closed context.Context) {
	var timeout <-chan time.Time
	for closed.Err() == nil {
		k.mu.Lock()
		changed := k.changed
		done := k.tenure == nil
		awaitsElection := !k.outdated && k.step.Term == 0
		k.mu.Unlock()
		switch {
		case done:
			return
		case !awaitsElection:
			timeout = nil
		case timeout == nil:
			timeout = time.After(electionWait)
		}
		select {
		case <-changed:
		case <-closed.Done():
		case <-timeout:
			k.update(func() {
				if k.tenure != nil {
					k.giveUpState("no router has elected this instance again")
				}
			})
		}
	}
}
