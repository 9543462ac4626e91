package wampext

import (
	"strings"

	"github.com/tinylib/msgp/msgp"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file lets a caller know that its call was not executed.
//
// An error's URI cannot prove that a call was not executed: a callee's library may forward the error of a nested call after
// the handler has done part of its work. So the caller's own router marks its refusals with a keyword argument, which,
// unlike ERROR.Details, every library shows to the program.
//
// A callee's library forwards that keyword argument, the [NotExecutedKey], with the error of a nested call. Therefore each error that
// enters a router, from a callee or from another router, goes through [ConvertCalleeError], so that it cannot claim that the outer
// call was not executed. Only the caller's router adds the mark.

const (
	// NotExecutedKey is the keyword argument, with the value true, by which the caller's router states that a call was not executed.
	NotExecutedKey = "refused_by_router"
	// NoRetryOption is the CALL option, with the value true, by which a client states that it will not retry a refusal of a
	// call that has a transaction hash. The router then does not retry that call during the outage of an HTTP service.
	NoRetryOption = "no_retry"
	// CrossbarOverloaded replaces wamp.error.timeout in the Crossbar dialect, for a call that spec.queue refuses.
	CrossbarOverloaded = "crossbar.error.max_concurrency_reached"
	// SessionEndingText is the text for a call that is refused because the router ends the session of its caller.
	SessionEndingText = "the call was not executed because the router ends this session: repeat it in the next one"
	// CanceledWhileWaitingText is the error text for a call that is canceled while it waits for a callee. It does not claim that the
	// call has not run, because an earlier callee may have been lost with the call, or the call may be on its way to a
	// callee.
	CanceledWhileWaitingText = "the call was canceled while it waited for a callee"
	// causeKey is the keyword argument that holds the original error URI when a callee forwards the refusal of a nested
	// call.
	causeKey = "cause"
)

// notExecutedKwargs holds the keyword arguments {NotExecutedKey: true} in MessagePack, which state that a call was not executed. It is never
// modified.
var notExecutedKwargs = wamp.MustDict(wamp.MessagePack, map[string]any{NotExecutedKey: true}).Raw

// IsRefusalURI reports whether uri is one of the error URIs with which routers refuse calls.
func IsRefusalURI(uri string) bool {
	return uri == wamp.ErrNoSuchProcedure || uri == wamp.ErrNoAvailableCallee || uri == wamp.ErrUnavailable
}

// RefusalPayload returns the arguments of the error for a call that no callee has executed. If uri is one with which routers refuse
// calls, they include the keyword argument [NotExecutedKey], which tells the caller that the call has not run.
func RefusalPayload(uri, text string) wamp.Payload {
	list := msgp.AppendArrayHeader(make([]byte, 0, 1+msgp.StringPrefixSize+len(text)), 1)
	payload := wamp.Payload{Format: wamp.MessagePack, Args: msgp.AppendString(list, strings.ToValidUTF8(text, "\uFFFD"))}
	if IsRefusalURI(uri) {
		payload.Kwargs = notExecutedKwargs
	}
	return payload
}

// ConvertCalleeError converts a callee's error to the error that the caller receives. A callee may forward a router's refusal of a
// nested call, whose keyword argument [NotExecutedKey] means "not executed". That is false for the outer call. So the URI becomes
// wamp.error.runtime_error, because callers that check only the URI would repeat the call. A timeout keeps its URI, and only
// loses the keyword argument. Other errors are returned unchanged.
func ConvertCalleeError(uri string, payload wamp.Payload) (string, wamp.Payload) {
	if uri == wamp.ErrTimeout || uri == CrossbarOverloaded {
		return uri, withoutNotExecutedKey(payload)
	}
	if !IsRefusalURI(uri) {
		return uri, payload
	}
	kwargs := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}
	_, found := kwargs.Get(NotExecutedKey)
	if !found {
		return uri, payload
	}
	w := wamp.StartDict(payload.Format, nil)
	w.Str(causeKey, uri)
	for key, value := range kwargs.All() {
		if key != NotExecutedKey && key != causeKey {
			w.Value(key, value)
		}
	}
	payload.Kwargs = w.Dict().Raw
	return wamp.ErrRuntime, payload
}

// RefusalCause returns the original URI of an error that [ConvertCalleeError] has turned into wamp.error.runtime_error, and otherwise uri.
func RefusalCause(uri string, kwargs map[string]any) string {
	cause, _ := kwargs[causeKey].(string)
	if uri == wamp.ErrRuntime && IsRefusalURI(cause) {
		return cause
	}
	return uri
}
