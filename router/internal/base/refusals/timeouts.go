package refusals

import "github.com/wamp-operator/wamp-operator/router/wamp"

// TimedOut returns the arguments of wamp.error.timeout for a call that no callee has got.
func TimedOut(text string) wamp.Payload {
	payload := Payload(wamp.ErrTimeout, text)
	payload.Kwargs = marked
	return payload
}

// withoutMark removes the mark from the arguments of an error.
func withoutMark(payload wamp.Payload) wamp.Payload {
	kwargs := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}
	_, found := kwargs.Get(Mark)
	if !found {
		return payload
	}
	w := wamp.StartDict(payload.Format, nil)
	for key, value := range kwargs.All() {
		if key != Mark {
			w.Value(key, value)
		}
	}
	payload.Kwargs = w.Dict().Raw
	return payload
}
