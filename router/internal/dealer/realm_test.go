package dealer

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The tests' realm uses the hash of a procedure's name as its id, and has no calls that wait or are in flight.

func (r *realm) ProcedureID(match cluster.Match, uri string) wamp.ID {
	return cluster.RegistrationID("realm1", match, uri)
}
func (r *realm) HoldProcedureID(match cluster.Match, uri string) wamp.ID {
	return r.ProcedureID(match, uri)
}
func (*realm) ReleaseProcedureID(wamp.ID)               {}
func (*realm) PublicID(registration, _ wamp.ID) wamp.ID { return registration }
func (*realm) ServingKey(string) (cluster.ProcedureKey, bool) {
	return cluster.ProcedureKey{}, false
}
func (*realm) AnswerVia() *backlog.Via                                           { return nil }
func (*realm) QueuedCalls() int                                                  { return 0 }
func (*realm) InFlight(uint64) bool                                              { return false }
func (*realm) Withdraw(uint64) bool                                              { return false }
func (*realm) QueueDeadline(uint64) (time.Time, bool)                            { return time.Time{}, false }
func (*realm) AwaitCalls(context.Context, *backlog.Via, *cluster.Order, wamp.ID) {}
func (*realm) DeclaredTimeout(wamp.ID) time.Duration                             { return 0 }
func (*realm) FinishWithin(cluster.Match, string) time.Duration                  { return 0 }
func (*realm) DuringHandover(string, cluster.Match, string) callsettings.HandoverPolicy {
	return callsettings.Wait
}
func (*realm) Pool(cluster.Match, string) *callsettings.Pool   { return callsettings.DefaultPool }
func (*realm) Waits(uint64) bool                               { return false }
func (*realm) CoveredBy(cluster.Match, string) (wamp.ID, bool) { return 0, false }
func (*realm) HasLease(cluster.Match, string) bool             { return true }

func (*realm) ElectionOf(cluster.Match, string) cluster.Election { return cluster.Election{} }

func (*realm) NoteRevoked(wamp.ID, cluster.Match, string) {}
