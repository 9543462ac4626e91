package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/events"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// Packages registry and events use these interfaces of a nodeLink only through type assertions, so check at compile time
// that it implements them.
var _ interface {
	contract.GracePeriodLink
	events.LinkProvider
} = (*nodeLink)(nil)
