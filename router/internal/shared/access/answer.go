package access

import (
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Answer is what an authorizer allows. It does not change.
type Answer struct {
	By  auth.Authorizer
	May auth.Action
	// Err is why there was no valid answer.
	Err error

	options wamp.Dict // for asking again, see keptOptions
	clears  uint64    // Authorizers.clears when the question was sent
	drops   uint64    // Cache.drops when the question was sent
	cache   bool
	until   time.Time // the end of caching; zero for the end of the session
}

// Options returns the options with which to repeat the question. A nil Answer has none.
func (a *Answer) Options() wamp.Dict {
	if a == nil {
		return wamp.Dict{}
	}
	return a.options
}

// readAnswer reads a truth value, or a dictionary with allow, disclose and cache.
func readAnswer(action auth.Action, args []any, kwargs map[string]any) (Answer, error) {
	answer := kwargs
	if len(args) > 0 {
		switch first := args[0].(type) {
		case bool:
			answer = map[string]any{"allow": first}
		case map[string]any:
			answer = first
		default:
			return Answer{}, errors.New("its answer is neither true, false nor a dictionary")
		}
	}
	allow, ok := answer["allow"].(bool)
	if !ok {
		return Answer{}, errors.New("its answer has no allow that is true or false")
	}
	out := Answer{}
	var seconds float64
	switch cache := answer["cache"].(type) {
	case bool:
		out.cache = cache
	case int64:
		seconds = float64(cache)
	case uint64:
		seconds = float64(cache)
	case float64:
		seconds = cache
	}
	if seconds > 0 {
		out.cache, out.until = true, time.Now().Add(time.Duration(min(seconds, maxCached)*float64(time.Second)))
	}
	if !allow {
		return out, nil
	}
	out.May = action
	if disclose, _ := answer["disclose"].(bool); disclose {
		out.May |= auth.Disclose
		switch action {
		case auth.Call:
			out.May |= auth.NameCaller
		case auth.Publish:
			out.May |= auth.NamePublisher
		}
	}
	return out, nil
}

// maxCached is the longest time for which an answer is cached, in seconds.
const maxCached = 365 * 24 * 3600
