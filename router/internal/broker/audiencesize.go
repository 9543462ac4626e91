package broker

import (
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxAudienceItems limits the items of all options of a publication that select subscribers. A parsed item needs up to 16
// times its size in the message, and limits.memory does not cover that memory.
const maxAudienceItems = 1 << 18

var errAudienceTooLarge = fmt.Errorf(
	"the options eligible… and exclude… have more than %d items in total: publish several events", maxAudienceItems)

// parseClientOptions is like parseOptions, but first applies maxAudienceItems. The options of forwarded and stored events are
// exempt from that limit, because their publisher's router has accepted them.
func parseClientOptions(d wamp.Dict) (options, error) {
	if !exceedsAudienceLimit(d) {
		return parseOptions(d)
	}
	var o options
	if value, given := d.Get("acknowledge"); given && !value.IsNull() {
		acknowledge, isBool := value.Bool()
		o.acknowledge = acknowledge || !isBool
	}
	return o, errAudienceTooLarge
}

func exceedsAudienceLimit(d wamp.Dict) bool {
	if len(d.Raw) <= maxAudienceItems { // each item takes at least one byte
		return false
	}
	items := 0
	for key, value := range d.All() {
		if !selectsSubscribers(key) {
			continue
		}
		items += max(1, countItems(value)) // an option without items is parsed too
		if items > maxAudienceItems {
			return true
		}
	}
	return false
}

// countItems returns the length of a list, or 0 for another value. It stops counting beyond maxAudienceItems.
func countItems(value wamp.Value) (items int) {
	list, isList := value.Elements()
	if !isList {
		return 0
	}
	for range list {
		items++
		if items > maxAudienceItems {
			break
		}
	}
	return items
}

// selectsSubscribers reports whether key may name a publish option that selects subscribers.
func selectsSubscribers(key string) bool {
	return strings.HasPrefix(key, "exclude") || strings.HasPrefix(key, "eligible") || key == thruwayAuthIDs || key == thruwayAuthRoles
}
