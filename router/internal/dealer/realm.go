package dealer

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is the part of the cluster that a dealer uses. *cluster.Realm implements it.
type Realm interface {
	Register(reg cluster.Registration, done func(id wamp.ID, err error))
	Unregister(session, registration wamp.ID, done func(err error))
	Registration(id wamp.ID) (registry.ProcedureInfo, bool)
	Declared(match wamp.Match, uri string) (registry.Policy, bool)
	Timeout(uri string) time.Duration
	Serving(uri string) wamp.ID
	Call(c *calls.Call) calls.Waiter
	Continue(call uint64, c *calls.Call) calls.Waiter
	Cancel(call uint64, i *calls.Interruption)
	Reroute(d *calls.Delivery)
	Return(parked []*calls.Delivery, why waiting.Reason)
	Retry(c *calls.Call, except ...uint64)
	Ended(via *backlog.Via, registration, session wamp.ID)
	CallFailed(h *calls.CalleeHealth, period uint32, registration, session wamp.ID)

	ProcedureID(match wamp.Match, uri string) wamp.ID
	HoldProcedureID(match wamp.Match, uri string) wamp.ID
	ReleaseProcedureID(id wamp.ID)
	PublicID(registration, session wamp.ID) wamp.ID
	ServingKey(uri string) (registry.ProcedureKey, bool)
	AnswerVia() *backlog.Via

	QueuedCalls() int
	Waits(call uint64) bool
	InFlight(call uint64) bool
	Withdraw(call uint64) bool
	QueueDeadline(call uint64) (time.Time, bool)
	AwaitCalls(ctx context.Context, via *backlog.Via, o *calls.Order, registration wamp.ID)
	DeclaredTimeout(registration wamp.ID) time.Duration
	FinishWithin(match wamp.Match, uri string) time.Duration
	DuringHandover(called string, match wamp.Match, registered string) callsettings.HandoverPolicy
	Pool(match wamp.Match, uri string) *callsettings.Pool
	CoveredBy(match wamp.Match, uri string) (wamp.ID, bool)
	ElectionOf(match wamp.Match, uri string) cluster.Election
	IsUndecided(registration, session, lost wamp.ID) bool
	DeclaredVersion() uint64
	HasLease(match wamp.Match, uri string) bool
	NoteRevoked(session wamp.ID, match wamp.Match, uri string)
}
