package realms

import (
	"math"

	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Limits holds the limits that apply to sessions. The limits of connections are in transport.Config.
type Limits struct {
	// Memory is the memory budget of all clients together.
	Memory *budget.Budget
	// Realms holds the memory budgets of each realm, which override the budgets in Dealer and Broker.
	Realms               *budget.Realms
	URIs                 wamp.URILimits
	Dealer               dealer.Limits
	Broker               broker.Limits
	SessionsPerPrincipal int // 0: no limit

	rateExempt *v1alpha1.RateExemption // may be nil
}

// NewLimits returns the configured limits, or their defaults.
func NewLimits(l *v1alpha1.RouterLimits, memory *budget.Budget) Limits {
	calls := budget.NewWithReserve(CallsLimit(memory), memory)
	return Limits{
		Memory: memory,
		Realms: budget.NewRealms(memory, calls),
		URIs:   uriLimits(l),
		Dealer: dealer.Limits{
			CallsInFlight: int(ptr.Deref(l.CallsInFlight, 65_536)), Registrations: int(ptr.Deref(l.Registrations, 10_000)),
			CallMemory: l.CallMemory.Value(), Calls: calls, MessageSize: l.MessageSize.Value(),
		},
		Broker: broker.Limits{
			Subscriptions: limitOrMax(l.Subscriptions, 10_000), Store: broker.NewStore(memory),
		},
		SessionsPerPrincipal: int(ptr.Deref(l.SessionsPerPrincipal, 0)),
		rateExempt:           l.RateExempt,
	}
}

// uriLimits returns the configured limits for the URIs that clients send, or their defaults.
func uriLimits(l *v1alpha1.RouterLimits) wamp.URILimits {
	return wamp.URILimits{Length: int(ptr.Deref(l.URILength, 4096)), Components: int(ptr.Deref(l.URIComponents, 128))}
}

// limitOrMax returns *value, or standard if value is nil. It returns math.MaxInt in place of 0, which means no limit in the
// configuration.
func limitOrMax(value *int32, standard int32) int {
	if n := int(ptr.Deref(value, standard)); n > 0 {
		return n
	}
	return math.MaxInt
}

// CallsLimit returns how many bytes of the router's memory budget calls may use. The rest stays free for other purposes,
// such as registering the callee that the calls are waiting for.
func CallsLimit(memory *budget.Budget) int64 { return memory.Limit() / 4 * 3 }
