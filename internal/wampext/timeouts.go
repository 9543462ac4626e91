package wampext

import "github.com/wamp-operator/wamp-operator/router/wamp"

// TimeoutPayload returns the arguments of wamp.error.timeout for a call that has reached no callee. They include the keyword
// argument [NotExecutedKey], which states that the call was not executed.
func TimeoutPayload(text string) wamp.Payload {
	payload := RefusalPayload(wamp.ErrTimeout, text)
	payload.Kwargs = notExecutedKwargs
	return payload
}

// withoutNotExecutedKey removes the keyword argument [NotExecutedKey], which states that a call was not executed, from an error's payload.
func withoutNotExecutedKey(payload wamp.Payload) wamp.Payload {
	kwargs := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}
	_, found := kwargs.Get(NotExecutedKey)
	if !found {
		return payload
	}
	w := wamp.StartDict(payload.Format, nil)
	for key, value := range kwargs.All() {
		if key != NotExecutedKey {
			w.Value(key, value)
		}
	}
	payload.Kwargs = w.Dict().Raw
	return payload
}
