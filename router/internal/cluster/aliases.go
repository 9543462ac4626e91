package cluster

import (
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The types and constants of other packages that users of a [Node] need.
type (
	MemberID          = member.ID
	Peers             = founding.Peers
	Lookup            = gossip.Lookup
	Policy            = registry.Policy
	Match             = registry.Match
	RegistrationFlags = registry.RegistrationFlags
	Declaration       = registry.Declaration
	ProcedureKey      = registry.ProcedureKey
	Selection         = registry.Selection
	KeySource         = registry.KeySource
	OutlierDetection  = registry.OutlierDetection
	ProcedureInfo     = registry.ProcedureInfo
	CalleeInfo        = registry.CalleeInfo
	SubscriptionInfo  = registry.SubscriptionInfo
	SessionInfo       = registry.SessionInfo
	Error             = registry.Error
	MetaEvent         = control.MetaEvent
	MetaKind          = control.MetaKind
)

const (
	Single     = registry.Single
	RoundRobin = registry.RoundRobin
	Random     = registry.Random
	First      = registry.First
	Last       = registry.Last

	Exact    = registry.Exact
	Prefix   = registry.Prefix
	Wildcard = registry.Wildcard

	ByPolicy   = registry.ByPolicy
	ByKey      = registry.ByKey
	LocalFirst = registry.LocalFirst
	LeastBusy  = registry.LeastBusy

	DiscloseCaller = registry.DiscloseCaller
	ForwardTimeout = registry.ForwardTimeout
	Idempotent     = registry.Idempotent

	SessionJoined            = control.SessionJoined
	SessionLeft              = control.SessionLeft
	RegistrationCreated      = control.RegistrationCreated
	RegistrationRegistered   = control.RegistrationRegistered
	RegistrationUnregistered = control.RegistrationUnregistered
	RegistrationDeleted      = control.RegistrationDeleted
	SubscriptionCreated      = control.SubscriptionCreated
	SubscriptionSubscribed   = control.SubscriptionSubscribed
	SubscriptionUnsubscribed = control.SubscriptionUnsubscribed
	SubscriptionDeleted      = control.SubscriptionDeleted
	TestamentDue             = control.TestamentDue
)

// ParsePolicy parses the option `invoke`. An empty value is Single.
func ParsePolicy(s string) (Policy, error) { return registry.ParsePolicy(s) }

// ParseMatch parses the option `match`. An empty value is Exact.
func ParseMatch(s string) (Match, error) { return registry.ParseMatch(s) }

// RegistrationID returns the hash of a procedure's name. It is the same on every replica, and the meta API
// accepts it as a registration id. Different names can have the same hash; see Node.ProcedureID.
func RegistrationID(realm string, match Match, uri string) wamp.ID {
	return namehash.RegistrationID(realm, match, uri)
}

// SubscriptionID returns the hash of the name of a topic or pattern. It is the same on every replica. Different
// names can have the same hash.
func SubscriptionID(realm string, match Match, topic string) wamp.ID {
	return namehash.SubscriptionID(realm, match, topic)
}
