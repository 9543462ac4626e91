package wampext

import "github.com/wamp-operator/wamp-operator/router/wamp"

// ShareCustomOption is the option of CALL and PUBLISH by which a client states that its custom options are meant for the
// receivers, and not only for its role's authorizer.
const ShareCustomOption = "x_share_custom"

// WithoutPosition returns EVENT.Details without the key "_position". The result is empty if there are no other keys.
func WithoutPosition(details wamp.Dict) wamp.Dict {
	w, some := wamp.StartDict(details.Format, nil), false
	for key, value := range details.All() {
		if key != PositionKey {
			w.Value(key, value)
			some = true
		}
	}
	if !some {
		return wamp.Dict{Format: details.Format}
	}
	return w.Dict()
}
