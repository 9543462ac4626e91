package client

import (
	"cmp"
	"errors"
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// CallOptions are the options of a call. Pass them in its argument list.
type CallOptions struct {
	// Timeout limits the whole call, including retries and the wait for a connection, unless the context's deadline is earlier.
	// If the router fails to report the timeout, the client ends the call after a grace period of a quarter of Timeout, at most
	// a second. Timeout does not run while the call waits for the session's earlier subscriptions.
	Timeout time.Duration
	// Retry repeats the call, with a back-off, while the router refuses it: see [ErrNotExecuted]. Repeats end at Timeout or
	// at the context's deadline, and without either after 10 s.
	Retry bool
	// Idempotent states that the call may be executed twice. It implies Retry, and also repeats a call that was lost with
	// its connection or callee, unless a progressive result has arrived.
	Idempotent bool
	// TransactionHash lets the callee recognize a repeat: see [Invocation.TransactionHash]. It has at most 256 bytes. With
	// Retry, the default is a random one.
	TransactionHash string
	// RoutingKey is the key by which the router chooses a callee, if the procedure selects callees by key. It is sent as the
	// option "rkey".
	RoutingKey string
	// DiscloseMe reveals the caller's identity to the callee.
	DiscloseMe bool
}

// over returns o, with the values of earlier in the fields that o leaves zero. earlier may be nil.
func (o CallOptions) over(earlier *CallOptions) CallOptions {
	if earlier == nil {
		return o
	}
	return CallOptions{
		Timeout:         cmp.Or(o.Timeout, earlier.Timeout),
		Retry:           o.Retry || earlier.Retry,
		Idempotent:      o.Idempotent || earlier.Idempotent,
		TransactionHash: cmp.Or(o.TransactionHash, earlier.TransactionHash),
		RoutingKey:      cmp.Or(o.RoutingKey, earlier.RoutingKey),
		DiscloseMe:      o.DiscloseMe || earlier.DiscloseMe,
	}
}

func (o CallOptions) options() Options {
	options := Options{}
	setOption(options, "transaction_hash", o.TransactionHash)
	setOption(options, "rkey", o.RoutingKey)
	setOption(options, "disclose_me", o.DiscloseMe)
	return options
}

// PublishOptions are the options of a publication. Pass them in its argument list.
type PublishOptions struct {
	// Acknowledge states the default: Publish waits until the router has accepted the event. To turn that off, pass
	// Options{"acknowledge": false}.
	Acknowledge bool
	// IncludeMe sends the event to the publisher's own subscriptions too.
	IncludeMe bool
	// Retain keeps the event for subscribers with [SubscribeOptions].GetRetained.
	Retain bool
	// DiscloseMe reveals the publisher's identity to the subscribers.
	DiscloseMe bool
}

// over is like CallOptions.over.
func (o PublishOptions) over(earlier *PublishOptions) PublishOptions {
	if earlier == nil {
		return o
	}
	return PublishOptions{
		Acknowledge: o.Acknowledge || earlier.Acknowledge,
		IncludeMe:   o.IncludeMe || earlier.IncludeMe,
		Retain:      o.Retain || earlier.Retain,
		DiscloseMe:  o.DiscloseMe || earlier.DiscloseMe,
	}
}

func (o PublishOptions) options() Options {
	options := Options{}
	setOption(options, "acknowledge", o.Acknowledge)
	setOption(options, "retain", o.Retain)
	setOption(options, "disclose_me", o.DiscloseMe)
	if o.IncludeMe {
		options["exclude_me"] = false
	}
	return options
}

// Match is how the URI of a registration or subscription is matched. The default is MatchExact.
type Match string

// The values of [Match].
const (
	MatchExact    Match = "exact"
	MatchPrefix   Match = "prefix"
	MatchWildcard Match = "wildcard"
)

// Policy is the invocation policy, by which the router chooses among a procedure's callees. The default is the policy that
// the WampProcedure or WampService declares, or else InvokeSingle.
type Policy string

// The values of [Policy].
const (
	InvokeSingle     Policy = "single"
	InvokeFirst      Policy = "first"
	InvokeLast       Policy = "last"
	InvokeRoundRobin Policy = "roundrobin"
	InvokeRandom     Policy = "random"
)

// RegisterOptions are the options of a registration.
type RegisterOptions struct {
	Invoke Policy
	Match  Match
	// Concurrency is the maximum number of calls that this callee receives at once. Zero means no limit.
	Concurrency int
	// DiscloseCaller asks for the identity of each caller, in [Message.Details].
	DiscloseCaller bool
}

// Options returns the options in the form that [Client.Register] takes.
func (o RegisterOptions) Options() Options {
	options := Options{}
	setOption(options, "invoke", string(o.Invoke))
	setOption(options, "match", string(o.Match))
	setOption(options, "concurrency", o.Concurrency)
	setOption(options, "disclose_caller", o.DiscloseCaller)
	return options
}

// SubscribeOptions are the options of a subscription.
type SubscribeOptions struct {
	Match Match
	// GetRetained asks for the event that the topic has retained.
	GetRetained bool
	// NoResume skips the events that were published while the client was not connected, even if the topic has a history. A
	// handler still gets them if another subscription of the client to the same topic resumes.
	NoResume bool
}

// resumeOption is the entry of a subscription's Options for SubscribeOptions.NoResume. It is not sent to the router.
const resumeOption = "resume"

// Options returns the options in the form that [Client.Subscribe] and [Client.Follow] take.
func (o SubscribeOptions) Options() Options {
	options := Options{}
	setOption(options, "match", string(o.Match))
	setOption(options, "get_retained", o.GetRetained)
	if o.NoResume {
		options[resumeOption] = false
	}
	return options
}

// setOption sets an option unless its value is zero.
func setOption[T comparable](options Options, name string, value T) {
	var zero T
	if value != zero {
		options[name] = value
	}
}

// merged returns a new map with the entries of both arguments. Those of the second take precedence.
func merged(under, over Options) Options {
	options := make(Options, len(under)+len(over))
	maps.Copy(options, under)
	maps.Copy(options, over)
	return options
}

// isCustomOption reports whether routers pass an option with this name on to callees and subscribers, without a meaning of
// their own for it.
func isCustomOption(name string) bool {
	switch name {
	case "_traceparent", "_tracestate", "_thruway_eligible_authids", "_thruway_eligible_authroles":
		return false
	}
	return len(name) > 3 && name[0] == '_'
}

// withCustomMark returns the options of a call or publication, with the mark that makes routers pass on their custom options.
func withCustomMark(options Options) Options {
	for name := range options {
		if isCustomOption(name) {
			return merged(Options{wampext.ShareCustomOption: true}, options)
		}
	}
	return options
}

// errMisplacedOptions keeps options of the wrong type from being ignored, or sent as an argument.
var errMisplacedOptions = errors.New("the options are not for this message: pass CallOptions to a call and PublishOptions to Publish, as values")
