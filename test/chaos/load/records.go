package load

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// laneRecords holds the registrations and deliveries of a lane, in the form that package judge checks. The zero value
// is ready for use. The lane's lock guards it.
type laneRecords struct {
	procedure judge.Procedure
	caller    judge.Session
	// callees and receiver are placeholders: every delivery is recorded with this one session and registration.
	callees  judge.Session
	receiver judge.Registration
	// calls is a ring buffer of the most recently delivered calls, indexed by call number.
	calls [64]*judge.Call
	// faultyUntil is when the last fault of each replica ended, or history.Never while it lasts.
	faultyUntil map[string]int64
}

// add records a registration, an unregistration, or a fault of a replica.
func (l *laneRecords) add(op history.Op) {
	p := &l.procedure
	switch op.Kind {
	case history.Register:
		p.Registrations = append(p.Registrations, &judge.Registration{Of: op, Procedure: p, Life: judge.Since(time.Duration(op.End))})
	case history.Unregister:
		p.Registrations = slices.DeleteFunc(p.Registrations, func(r *judge.Registration) bool { return r.Of.(history.Op).Callee == op.Callee })
	case history.Trouble:
		if l.faultyUntil == nil {
			l.faultyUntil = map[string]int64{}
		}
		l.faultyUntil[op.Replica] = op.End
	}
}

// breaks reports whether check finds a broken rule.
func (l *laneRecords) breaks(check func(*judge.Judge)) bool {
	broken := false
	j := judge.Judge{Report: func(judge.Violation) { broken = true },
		Unreachable: func(_ *judge.Call, r *judge.Registration, during judge.Span) bool {
			until, troubled := l.faultyUntil[r.Of.(history.Op).Replica]
			return troubled && until >= int64(during.From)
		},
		// Allow any idempotent call to be delivered again, because the caller itself repeats it when its connection breaks.
		InvocationLost: func(*judge.Invocation) bool { return true }}
	check(&j)
	return broken
}

// denied reports whether a call ended in wamp.error.no_such_procedure although a callee could be reached.
func (l *laneRecords) denied(op history.Op) bool {
	c := &judge.Call{Caller: &l.caller, Procedure: &l.procedure, Life: judge.Since(time.Duration(op.Start))}
	return l.breaks(func(j *judge.Judge) {
		j.Answered(c, op.Error, time.Duration(op.End))
		j.CheckProcedureFound(c)
	})
}

// deliver records that a callee got a call. again is true if the call was delivered before, and wrong is true if that
// violates guarantee P5.
func (l *laneRecords) deliver(number uint64, idempotent bool) (again, wrong bool) {
	l.procedure.Idempotent = idempotent
	l.receiver.Callee = &l.callees
	slot := &l.calls[number%uint64(len(l.calls))]
	c := *slot
	if c == nil || c.Number != int(number) {
		c = &judge.Call{Number: int(number), Caller: &l.caller, Procedure: &l.procedure}
	}
	if *slot == nil || (*slot).Number < c.Number {
		*slot = c
	}
	wrong = l.breaks(func(j *judge.Judge) { j.CheckOnce(j.Invoked(c, &l.receiver, 0)) })
	return len(c.Invocations) > 1, wrong
}
