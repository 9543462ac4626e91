package dealer

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Realm is the part of the cluster that a dealer uses. *cluster.Realm implements it.
type Realm interface {
	Register(reg cluster.Registration, done func(id wamp.ID, err error))
	Unregister(session, registration wamp.ID, done func(err error))
	Registration(id wamp.ID) (cluster.ProcedureInfo, bool)
	Declared(match cluster.Match, uri string) (cluster.Policy, bool)
	Timeout(uri string) time.Duration
	Serving(uri string) wamp.ID
	Call(c *cluster.Call) cluster.Waiter
	Continue(call uint64, c *cluster.Call) cluster.Waiter
	Cancel(call uint64, i *cluster.Interruption)
	Reroute(d *cluster.Delivery)
	Return(d *cluster.Delivery)
	Retry(c *cluster.Call)
	Ended(via *backlog.Via, registration, session wamp.ID)
	CallFailed(h *cluster.CalleeHealth, period uint32, registration, session wamp.ID)

	ProcedureID(match cluster.Match, uri string) wamp.ID
	HoldProcedureID(match cluster.Match, uri string) wamp.ID
	ReleaseProcedureID(id wamp.ID)
	PublicID(registration, session wamp.ID) wamp.ID
	ServingKey(uri string) (cluster.ProcedureKey, bool)
	AnswerVia() *backlog.Via

	QueuedCalls() int
	Waits(call uint64) bool
	InFlight(call uint64) bool
	Withdraw(call uint64) bool
	QueueDeadline(call uint64) (time.Time, bool)
	AwaitCalls(ctx context.Context, via *backlog.Via, o *cluster.Order, registration wamp.ID)
	DeclaredTimeout(registration wamp.ID) time.Duration
	FinishWithin(match cluster.Match, uri string) time.Duration
	DuringHandover(called string, match cluster.Match, registered string) callsettings.HandoverPolicy
	Pool(match cluster.Match, uri string) *callsettings.Pool
	CoveredBy(match cluster.Match, uri string) (wamp.ID, bool)
	ElectionOf(match cluster.Match, uri string) cluster.Election
	HasLease(match cluster.Match, uri string) bool
	NoteRevoked(session wamp.ID, match cluster.Match, uri string)
}
