package simulation

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/core"
)

// simRest tracks the ticks that a real router would leave out. The simulation runs them, and checks that they do nothing.
type simRest struct {
	until   time.Time // by the member's clock; zero unless the member rests
	leftOut bool      // the current step is such a tick
}

func (n *simNode) tick() {
	rests := n.Now().Before(n.rest.until) && len(n.core.NewInput()) == 0
	n.rest.leftOut = rests
	switch {
	case !n.core.Tick():
		n.rest.until = time.Time{}
	case !rests:
		n.rest.until = n.Now().Add(core.RestInterval)
	}
}

func (n *simNode) checkRest(out control.Output) {
	actions := len(out.Messages) + len(out.Fences) + len(out.Callbacks) + len(out.ChangedProcedures) + len(out.MetaEvents) +
		len(out.Revoked) + len(out.Transfers) + len(out.Removals) + len(out.ExitChecks)
	if n.rest.leftOut && (actions > 0 || out.MembersChanged) {
		n.net.fail("%s has left out a tick with the output %+v: add what waited for it to Machine.MayRest", n.id, out)
	}
	n.rest.leftOut = false
}
