package realms

import (
	"math"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/broker"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/base/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Limits are those of sessions; the transport has its own.
type Limits struct {
	// Memory is that of all clients together.
	Memory *budget.Budget
	// Realms has the memory of each realm, which replaces that in Dealer and Broker.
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
			CallsInFlight: given(l.CallsInFlight, 65_536), Registrations: given(l.Registrations, 10_000),
			CallMemory: l.CallMemory.Value(), Calls: calls, MessageSize: l.MessageSize.Value(),
		},
		Broker: broker.Limits{
			Subscriptions: unlimited(l.Subscriptions, 10_000), Store: broker.NewStore(memory),
		},
		SessionsPerPrincipal: given(l.SessionsPerPrincipal, 0),
		rateExempt:           l.RateExempt,
	}
}

// uriLimits bounds the URIs that clients send.
func uriLimits(l *v1alpha1.RouterLimits) wamp.URILimits {
	return wamp.URILimits{Length: given(l.URILength, 4096), Components: given(l.URIComponents, 128)}
}

func given(value *int32, standard int) int {
	if value == nil {
		return standard
	}
	return int(*value)
}

// unlimited is given for limits of which 0 is no limit and not the default.
func unlimited(value *int32, standard int) int {
	if n := given(value, standard); n > 0 {
		return n
	}
	return math.MaxInt
}

// CallsLimit returns the part of the router's memory for calls. The rest is for other purposes, such
// as the registration of a callee that the calls wait for.
func CallsLimit(memory *budget.Budget) int64 { return memory.Limit() / 4 * 3 }
