package cluster

import (
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// plainCallee is embedded by callees that support neither progressive calls nor canceling.
type plainCallee struct{ idle.Callee }

func (plainCallee) Continue(*calls.Delivery) error { return nil }

func (plainCallee) Interrupt(*calls.Interruption) bool { return false }

func (plainCallee) Release(wamp.ID, uint64) func() { return nil }

func (silentHost) Meta(*control.MetaEvent) {}

func (silentHost) Message(string, wamp.ID, []byte) {}

func (silentHost) Revoke(string, wamp.ID, wamp.ID) {}

func (silentHost) Kept(string, func(*events.Event) bool) {}

func (silentHost) Keep(string, *events.Event) {}

// plainCaller is embedded by callers that never stop waiting for their answer.
type plainCaller struct{ freeCaller }

func (plainCaller) Open() bool { return true }

func (plainCaller) Sent(uint64) {}

// freeCaller is embedded by callers that may call everything, and whose calls take no memory.
type freeCaller struct{ calls.CallerDefaults }

func (freeCaller) Memory() *budget.Budget { return nil }

func (silentHost) WantsMeta(string, control.MetaKind) bool      { return true }
func (silentHost) ReceiveNote(*registry.Member, wire.Note)      {}
func (silentHost) ObservePeers(func() []*registry.Member)       {}
func (silentHost) RouterReconnected(control.RouterReconnection) {}
