package dealer

import (
	"errors"
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// hasEntries reports whether d is not empty, without decoding it: in every serialization, a dictionary with an entry is
// longer than two bytes.
func hasEntries(d wamp.Dict) bool { return len(d.Raw) > 2 }

func parseOption[T any](key string, value wamp.Value, parse func(string) (T, error)) (T, error) {
	text, ok := value.Str()
	if !ok {
		var none T
		if value.IsNull() { // null means that the option is not set
			return none, nil
		}
		return none, errors.New("option " + key + " must be a string, not " + value.Kind())
	}
	return parse(text)
}

// boolOption reads a boolean; null counts as not given.
func boolOption(key string, value wamp.Value) (bool, error) {
	on, ok := value.Bool()
	if !ok && !value.IsNull() {
		return false, errors.New("option " + key + " must be true or false, not " + value.Kind())
	}
	return on, nil
}

// uintOption reads an integer that is not negative; null counts as not given.
func uintOption(key string, value wamp.Value) (uint64, error) {
	n, ok := value.Uint()
	if !ok && !value.IsNull() {
		return 0, errors.New("option " + key + " must be an integer that is not negative")
	}
	return n, nil
}

func disclosureDeniedText(role, option, uri string) string {
	return fmt.Sprintf("the role %q may not use the option %s on %s: it needs a permission with the action disclose", role, option, uri)
}
