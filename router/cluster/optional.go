package cluster

import (
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/events"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// Packages registry and events find these interfaces by type assertion.
var _ interface {
	contract.GracePeriodLink
	events.LinkProvider
} = (*nodeLink)(nil)
