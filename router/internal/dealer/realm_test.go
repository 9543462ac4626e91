package dealer

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The tests' realm uses the hash of a procedure's name as its id, and has no calls that wait or are in flight.

func (r *realm) ProcedureID(match wamp.Match, uri string) wamp.ID {
	return namehash.RegistrationID("realm1", match, uri)
}
func (r *realm) HoldProcedureID(match wamp.Match, uri string) wamp.ID {
	return r.ProcedureID(match, uri)
}
func (*realm) ReleaseProcedureID(wamp.ID)               {}
func (*realm) PublicID(registration, _ wamp.ID) wamp.ID { return registration }
func (*realm) ServingKey(string) (registry.ProcedureKey, bool) {
	return registry.ProcedureKey{}, false
}
func (*realm) AnswerVia() *backlog.Via                                         { return nil }
func (*realm) QueuedCalls() int                                                { return 0 }
func (*realm) InFlight(uint64) bool                                            { return false }
func (*realm) Withdraw(uint64) bool                                            { return false }
func (*realm) QueueDeadline(uint64) (time.Time, bool)                          { return time.Time{}, false }
func (*realm) AwaitCalls(context.Context, *backlog.Via, *calls.Order, wamp.ID) {}
func (*realm) DeclaredTimeout(wamp.ID) time.Duration                           { return 0 }
func (*realm) FinishWithin(wamp.Match, string) time.Duration                   { return 0 }
func (*realm) DuringHandover(string, wamp.Match, string) callsettings.HandoverPolicy {
	return callsettings.Wait
}
func (*realm) Pool(wamp.Match, string) *callsettings.Pool   { return callsettings.DefaultPool }
func (*realm) Waits(uint64) bool                            { return false }
func (*realm) CoveredBy(wamp.Match, string) (wamp.ID, bool) { return 0, false }
func (*realm) HasLease(wamp.Match, string) bool             { return true }

func (*realm) IsUndecided(_, _, _ wamp.ID) bool { return false }

func (*realm) ElectionOf(wamp.Match, string) cluster.Election { return cluster.Election{} }

func (*realm) DeclaredVersion() uint64 { return 0 }

func (*realm) NoteRevoked(wamp.ID, wamp.Match, string) {}
