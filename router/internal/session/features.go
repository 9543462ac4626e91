package session

import (
	"maps"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Features is a bit set of the features that a client announced in HELLO.Details.roles.<role>.features (WAMP advanced
// profile, "Feature Announcement"). Each bit is one feature of one role. Features without a constant are ignored.
type Features uint32

const (
	CallerProgressiveResults Features = 1 << iota
	CallerProgressiveInvocations
	CallerCanceling
	CallerTimeout
	CallerIdentification
	CallerPPT

	CalleeProgressiveResults
	CalleeProgressiveInvocations
	CalleeCanceling
	CalleeTimeout
	CalleeIdentification
	CalleeTrustLevels
	CalleePatterns
	CalleeShared
	CalleeRevocation
	CalleeReroute
	CalleePPT

	PublisherIdentification
	PublisherExclusion
	PublisherListing
	PublisherPPT

	SubscriberIdentification
	SubscriberTrustLevels
	SubscriberPatterns
	SubscriberRevocation
	SubscriberPPT

	// CalleeOverlappingMoves means that a client that has moved to another router still answers the invocations of its old
	// session.
	CalleeOverlappingMoves
	// CallerOrderedRepeats means that a client that moves to another router repeats the calls that the old router did not
	// execute, in order and before any new call.
	CallerOrderedRepeats

	// cryptobox is set if any role announces cryptoboxFeature, which identifies Autobahn|Python.
	cryptobox
)

// Has reports whether the set contains all of f.
func (ft Features) Has(f Features) bool { return ft&f == f }

// clientFeatures maps a role and a feature name in HELLO to the feature's bit. The WAMP specification spells "canceling" in
// two ways.
var clientFeatures = map[string]map[string]Features{
	"caller": {
		"progressive_call_results":     CallerProgressiveResults,
		"progressive_call_invocations": CallerProgressiveInvocations,
		"call_canceling":               CallerCanceling,
		"call_cancelling":              CallerCanceling,
		"call_timeout":                 CallerTimeout,
		"caller_identification":        CallerIdentification,
		"payload_passthru_mode":        CallerPPT,
		wampext.RepeatFeature:          CallerOrderedRepeats,
	},
	"callee": {
		"progressive_call_results":     CalleeProgressiveResults,
		"progressive_call_invocations": CalleeProgressiveInvocations,
		"call_canceling":               CalleeCanceling,
		"call_cancelling":              CalleeCanceling,
		"call_timeout":                 CalleeTimeout,
		"caller_identification":        CalleeIdentification,
		"call_trustlevels":             CalleeTrustLevels,
		"pattern_based_registration":   CalleePatterns,
		"shared_registration":          CalleeShared,
		"registration_revocation":      CalleeRevocation,
		"call_reroute":                 CalleeReroute,
		"payload_passthru_mode":        CalleePPT,
		wampext.OverlapFeature:         CalleeOverlappingMoves,
	},
	"publisher": {
		"publisher_identification":      PublisherIdentification,
		"publisher_exclusion":           PublisherExclusion,
		"subscriber_blackwhite_listing": PublisherListing,
		"payload_passthru_mode":         PublisherPPT,
	},
	"subscriber": {
		"publisher_identification":   SubscriberIdentification,
		"publication_trustlevels":    SubscriberTrustLevels,
		"pattern_based_subscription": SubscriberPatterns,
		"subscription_revocation":    SubscriberRevocation,
		"payload_passthru_mode":      SubscriberPPT,
	},
}

// routerFeatures are the features that WELCOME announces. Every router of a cluster supports all of them.
var routerFeatures = map[string]any{
	"dealer": map[string]any{"features": announced(
		"call_canceling",
		"call_reroute",
		"call_timeout",
		"call_trustlevels",
		"caller_identification",
		"pattern_based_registration",
		"payload_passthru_mode",
		"progressive_call_invocations",
		"progressive_call_results",
		"registration_meta_api",
		"registration_revocation",
		"service_leave",
		"session_meta_api",
		"shared_registration",
		"testament_meta_api",
	)},
	"broker": map[string]any{"features": announced(
		"event_history",
		"event_retention",
		"pattern_based_subscription",
		"payload_passthru_mode",
		"publication_trustlevels",
		"publisher_exclusion",
		"publisher_identification",
		"session_meta_api",
		"subscriber_blackwhite_listing",
		"subscription_meta_api",
		"subscription_revocation",
	)},
}

// encodedFeatures caches routerFeatures in each serialization, since they make up most of a WELCOME.
var encodedFeatures = func() map[wamp.Format]wamp.Value {
	encoded := map[wamp.Format]wamp.Value{}
	for _, format := range []wamp.Format{wamp.JSON, wamp.MessagePack, wamp.CBOR} {
		encoded[format] = wamp.Value{Format: format, Raw: wamp.MustDict(format, routerFeatures).Raw}
	}
	return encoded
}()

// specifiedFeatures is routerFeatures without this router's extensions to the WAMP specification.
var specifiedFeatures = func() map[string]any {
	dealer := maps.Clone(routerFeatures["dealer"].(map[string]any)["features"].(map[string]any))
	delete(dealer, "service_leave")
	return map[string]any{"dealer": map[string]any{"features": dealer}, "broker": routerFeatures["broker"]}
}()

func announced(names ...string) map[string]any {
	features := make(map[string]any, len(names))
	for _, name := range names {
		features[name] = true
	}
	return features
}

// parseFeatures reads HELLO.Details.roles.<role>.
func parseFeatures(role string, details wamp.Value) (found Features) {
	dict, _ := details.Dict()
	value, _ := dict.Get("features")
	features, _ := value.Dict()
	for name, value := range features.All() {
		if on, _ := value.Bool(); on {
			found |= clientFeatures[role][name]
			if name == cryptoboxFeature {
				found |= cryptobox
			}
		}
	}
	return found
}
