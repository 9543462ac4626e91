package servicetest

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// startInterval is the time from the start of one program to that of the next.
	startInterval = 200 * time.Millisecond
	// reconnectWithin bounds the time from the end of an instance's session to its next one.
	reconnectWithin = 800 * time.Millisecond
)

// instance is one session of a program. When the session ends, the program reconnects as a new instance.
type instance struct {
	*session
	program program
	// registrations has the id of each procedure that is registered.
	registrations map[string]wamp.ID
	// registeredAt is when the session first had all its procedures, or 0. A REGISTER waits while its router has no majority.
	registeredAt time.Duration
	// registering is the number of REGISTER and UNREGISTER without an answer.
	registering int
	// working has the invocations that the instance has not answered, by request ID.
	working map[wamp.ID]*judge.Work
	// calling is the number of unanswered calls that the instance has made.
	calling int
	jobs    []*job
	// term is the latest term in which the instance has got a call.
	term uint64
	// stopping is true once the program has received SIGTERM. unregistering is true once its jobs have ended after that.
	stopping, unregistering bool
	// leaving is true once the instance has called wamp.service.leave, and hasLeft once that call is answered.
	leaving, hasLeft bool
	// streams holds one function for each open stream, which ends that stream.
	streams []func()
	// begins, if set, is called for each invocation and each start of a job. If it returns true for an invocation, the handler never
	// answers.
	begins func(*judge.Work) (hangs bool)
	// confirmsInterrupts is true if the instance answers INTERRUPT with an error.
	confirmsInterrupts bool
	// notice is the latest notice about the state.
	notice wampext.StateNotice
}

// newInstance returns the next session of a program, which has yet to connect.
func (w *World) newInstance(p program) *instance {
	i := &instance{session: w.newSession(p.name), program: p, registrations: map[string]wamp.ID{}, working: map[wamp.ID]*judge.Work{}}
	i.joined = i.start
	i.unrequested = i.receive
	i.ended = i.restart
	w.instances[p.name] = i
	return i
}

// ConnOf returns the connection on which work began.
func ConnOf(work *judge.Work) Conn { return work.Callee.(*instance).conn }

func (i *instance) newWork(uri string, term uint64) *judge.Work {
	return &judge.Work{Procedure: uri, Callee: i, Term: term, Life: judge.Since(i.w.driver.Now())}
}

func (i *instance) start() {
	i.announceState()
	for _, index := range i.w.random.Perm(len(i.program.uris)) {
		i.register(i.program.uris[index])
	}
}

// register retries until the procedure is registered, as a standby must do with the policy single.
func (i *instance) register(uri string) {
	if i.stopping {
		return
	}
	i.registering++
	options := wamp.MustDict(wamp.MessagePack, map[string]any{"invoke": i.w.scenario.first.invoke})
	i.request(&wamp.Message{Type: wamp.Register, URI: uri, Dict: options}, func(m *wamp.Message) {
		i.registering--
		if m == nil || m.Type == wamp.Error {
			i.after(retryAfter, func() { i.register(uri) })
			return
		}
		i.w.driver.Logf("%v has registered %s", i, uri)
		i.registrations[uri] = m.ID
		if i.registeredAt == 0 && i.has(i.program.uris) {
			i.registeredAt = i.w.driver.Now()
		}
		if slices.Contains(i.w.scenario.jobs, uri) && i.jobOf(uri) == nil {
			i.startJob(uri)
		}
	})
}

func (i *instance) receive(m *wamp.Message) {
	if notice, ok := wampext.ReadStateNotice(m); ok {
		i.followNotice(notice)
		return
	}
	if m.Type == wamp.Interrupt {
		if i.endCall(m.Request) && i.confirmsInterrupts {
			i.conn.Send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: m.Request, URI: wamp.ErrCanceled})
		}
		return
	}
	id := m.ID
	if m.Type == wamp.Unregistered {
		revoked, _ := m.Dict.Uint("registration")
		id = wamp.ID(revoked)
	}
	index := slices.IndexFunc(i.program.uris, func(uri string) bool { return i.registrations[uri] == id })
	switch {
	case m.Type == wamp.Invocation && index < 0:
		i.w.driver.Failf("P1: %v got an INVOCATION of the registration %d, which it does not have", i, id)
	case m.Type == wamp.Invocation:
		i.invoked(i.program.uris[index], m)
	case index >= 0:
		uri := i.program.uris[index]
		i.w.driver.Logf("%v loses its registration of %s", i, uri)
		delete(i.registrations, uri)
		i.after(retryAfter, func() { i.register(uri) })
	}
}

// invoked handles an invocation, and answers with the instance name and the term.
func (i *instance) invoked(uri string, m *wamp.Message) {
	w := i.w
	term, _ := m.Dict.Uint("_term")
	args := arguments(m)
	takes := time.Duration(number(args[0])) * time.Millisecond
	nested := args[1].(string)
	work := i.newWork(uri, term)
	w.driver.Logf("%v gets a call of %s in term %d for %v %s", i, uri, term, takes, nested)
	i.working[m.Request] = work
	i.useState(term, true)
	if term > i.term {
		i.term = term
		w.restartWaits(i, uri)
	}
	// A handover does not wait for this call, so guarantee P8 covers only its start.
	if !w.scenario.isWaitedFor(uri) {
		work.Life.To = work.Life.From
	}
	if !w.isCallOfPool(work) {
		w.begin(work)
		w.judgeSameInstance(uri, i)
	}
	if i.begins != nil && i.begins(work) {
		return
	}
	request := m.Request
	answer := func() {
		if i.endCall(request) && i.open {
			i.conn.Send(&wamp.Message{Type: wamp.Yield, Request: request, Payload: wamp.MustPayload(wamp.MessagePack, []any{i.name, term}, nil)})
		}
	}
	if streams, _ := m.Dict.Bool("receive_progress"); streams {
		i.streams = append(i.streams, answer)
		if i.stopping {
			takes = 0
		}
	}
	i.after(takes, func() {
		if !i.has([]string{nested}) || i.unregistering && !i.hasOtherServingInstance() {
			answer()
			return
		}
		w.Stats["nested call"]++
		i.calling++
		w.send(i.session, &call{uri: nested}, func() {
			i.calling--
			answer()
		})
	})
}

// hasOtherServingInstance reports whether another instance serves calls beside this one. If none does, this instance must not
// call its own service after unregistering: the call would wait until this instance has restarted.
func (i *instance) hasOtherServingInstance() bool {
	drained := i.w.declared.drained
	return i.w.declared.pool() && !i.w.scenario.editsInvoke && (drained == "" || drained == i.program.name)
}

// endCall stops the work on a call, and reports whether it was still open.
func (i *instance) endCall(request wamp.ID) bool {
	work := i.working[request]
	if work == nil {
		return false
	}
	work.Life.To = i.w.driver.Now()
	delete(i.working, request)
	return true
}

// stop shuts the program down as docs/releasing.md describes: it finishes its jobs, unregisters, and finishes its calls. After
// unregistering, the instance does not call its own service. Only its successor could answer, and the successor's term would end the
// term of this instance.
func (i *instance) stop() {
	if !i.open || i.stopping {
		return
	}
	i.stopping = true
	for _, j := range i.jobs {
		j.finish()
	}
	for _, end := range i.streams {
		end()
	}
	i.continueStopping()
}

func (i *instance) continueStopping() {
	switch {
	case i.registering > 0 || i.calling > 0 || slices.ContainsFunc(i.jobs, (*job).runs):
	case (i.w.scenario.longWork || i.keepsState()) && !i.leave():
	case i.keepsState() && i.memory().term != 0:
		if i.isRefused() { // no save is going to come
			*i.memory() = memory{}
		}
	case !i.unregistering:
		i.unregistering = true
		i.unregister()
	case len(i.working) == 0:
		i.after(inTransit, i.close) // The delay lets the last answers arrive before the connection closes.
		return
	}
	i.after(10*time.Millisecond, i.continueStopping)
}

func (i *instance) unregister() {
	for _, uri := range slices.Sorted(maps.Keys(i.registrations)) {
		i.registering++
		i.request(&wamp.Message{Type: wamp.Unregister, ID: i.registrations[uri]}, func(*wamp.Message) {
			i.registering--
			delete(i.registrations, uri)
		})
	}
}

// restart connects again after the end of the session.
func (i *instance) restart() {
	i.endWork()
	i.w.driver.After(between(i.w.random, 0, reconnectWithin), func() { i.w.newInstance(i.program).connect(i.name) })
}

// endWork ends the calls of a session that has ended. Its jobs run until their leases end.
func (i *instance) endWork() {
	w := i.w
	for request := range i.working {
		i.endCall(request)
	}
	for _, j := range i.jobs {
		if j.runs() {
			j.lose("its session has ended")
		}
	}
	if i.stopping {
		w.stoppedAt = w.driver.Now()
	} else {
		w.failedAt = w.driver.Now()
	}
}

// has reports whether the session is open and has registered all the given procedures.
func (i *instance) has(uris []string) bool {
	return i.open && !slices.ContainsFunc(uris, func(uri string) bool { return i.registrations[uri] == 0 })
}
