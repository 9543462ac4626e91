package calls

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// CallerDefaults implements the methods of Caller for a call that no local session has made, such as a call of the router
// itself or from another router. Such a call may call every procedure, names no callee, and has no state in a dealer.
type CallerDefaults struct{}

func (CallerDefaults) Room() Waiter                            { return nil }
func (CallerDefaults) Duplicate(uint64)                        {}
func (CallerDefaults) Role() []byte                            { return nil }
func (CallerDefaults) Refusal(string) *registry.Error          { return nil }
func (CallerDefaults) RetainedPayload() (wamp.Payload, bool)   { return wamp.Payload{}, false }
func (CallerDefaults) RecordWait(string, wamp.Dict, time.Time) {}
func (CallerDefaults) InheritedStartTime() time.Time           { return time.Time{} }
func (CallerDefaults) TimeoutLeft() uint32                     { return 0 }
func (CallerDefaults) Addressee() wamp.ID                      { return 0 }
func (CallerDefaults) AddresseeWithdrawn()                     {}
func (CallerDefaults) IsFromSession(wamp.ID) bool              { return false }
func (CallerDefaults) MayBeNested() bool                       { return false }
func (CallerDefaults) RefusedInMinority()                      {}
func (CallerDefaults) FairnessGroup(_, _ string) waiting.FairnessGroup {
	return waiting.FairnessGroup{}
}
func (CallerDefaults) WhenEnded(f func())                               { f() }
func (CallerDefaults) RefuseOverloaded(*backlog.Via, wamp.Payload) bool { return false }
