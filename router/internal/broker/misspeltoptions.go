package broker

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP requires a router to ignore unknown options. An event with a misspelt eligible or exclude would then reach all
// subscribers, so its publication is refused instead.

var (
	// standardName matches authid and authrole, also as plurals and in other cases.
	standardName = regexp.MustCompile(`(?i)^auth_?(id|role)s?$`)
	// endsInStandardName matches the names of options that end in a standardName.
	endsInStandardName = regexp.MustCompile(`(?i)auth[_-]?(id|role)s?$`)
)

// isMisspeltAudience reports whether a publish option is a near miss of one that selects subscribers. A name such as "exclusive"
// is one only with a list as its value.
func isMisspeltAudience(key string, value wamp.Value) bool {
	if value.IsNull() || !wampext.LooksLikeAudience(key) {
		return false
	}
	if word, name, _ := strings.Cut(key, "_"); word == "eligible" || word == "exclude" {
		return name != "authid" && name != "authrole" && standardName.MatchString(name)
	}
	_, isList := value.Elements()
	return isList || !IsCustomName(key) && endsInStandardName.MatchString(key)
}

// checkSpelling returns an error for the first misspelt option of a client, unless it names an attribute of the realm.
func checkSpelling(given wamp.Dict, rules *auth.Realm) error {
	for key, value := range given.All() {
		name, _, isAttribute := parseAttributeKey(key)
		if isMisspeltAudience(key, value) && (!isAttribute || !rules.DeclaresAttribute(name)) {
			return fmt.Errorf("option %.40q is unknown: select subscribers with eligible or exclude, alone or followed by _authid, _authrole or _ATTRIBUTE", key)
		}
	}
	return nil
}
