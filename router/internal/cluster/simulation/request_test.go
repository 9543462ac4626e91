package simulation

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// registerCallee registers a callee with the owner of the procedure, and ends the step.
func registerCallee(m *control.Machine, k registry.RecordKey, invoke registry.Policy, c control.Callee, done func(wamp.ID, error)) {
	m.Register(k, invoke, 0, c, done)
	m.EndStep()
}
