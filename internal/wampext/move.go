package wampext

// This file defines the protocol by which a busy client leaves a stopping router without losing a call.
//
// A move is a reconnect in which the old session stays open for the answers to its calls:
//
//  1. The client has sent [SupportsMovesKey] in HELLO.
//  2. If the session has open calls, the stopping router sends the notice: an EVENT with [StopSubscription] and
//     [StopTopic].
//  3. The client opens the successor, a session at another router, with [ReplacedSessionKey]. It does not use that session yet,
//     and other clients do not see it if it has the same authid.
//  4. It calls [PrepareMoveProcedure] in the old session, and goes on working there. The result comes when the session has no
//     lease, no invocation (but see [OverlapFeature]), and no call that waits for a callee (but see below). The session
//     has no registration from then on.
//  5. It holds its new requests, and calls [MoveProcedure] in the old session. The result comes when the earlier calls and events
//     have reached the routers of their receivers. For all other clients the session has ended then.
//  6. It uses the successor like any new session. The router ends the old one when its last call is answered,
//     or at drainTimeout.
//
// So only one session at a time has the client's registrations, subscriptions and testaments, and no request overtakes
// an earlier one. The router may send GOODBYE at any step.
//
// # Calls that wait
//
// With [RepeatFeature], queued calls do not delay [PrepareMoveProcedure]. [MoveProcedure] hands back the calls that have reached no
// callee: before its result, each gets wamp.error.unavailable with [MustRepeatKey]. The client repeats them in the new
// session, in their original order and before any new call of the same procedures. It may first briefly set up the new
// session, also with calls. The repeated calls keep their age in the queue: see ages.go in package departure.
//
// If the client cannot repeat calls in order ([RepeatFeature]), a queued call delays the result of [PrepareMoveProcedure],
// unless spec.queue ends its wait before the router stops. The move's last step, [MoveProcedure], waits a second for such calls,
// and then refuses them as not executed.

const (
	// SupportsMovesKey is the entry of HELLO.Details.authextra by which a client asks to be notified when its router stops, so that
	// it can move. Its value is true.
	SupportsMovesKey = "moves"
	// OverlapFeature is announced by a callee that can move to another router while it still runs invocations with
	// duringHandover: Overlap. Other clients may assume that the old session has no invocations after a move, and
	// close it before they have answered.
	OverlapFeature = "x_overlapping_moves"
	// RepeatFeature is announced by a caller that repeats, in its new session, the queued calls that a stopping router has
	// refused (see MustRepeatKey). It repeats them in order and before new calls.
	RepeatFeature = "x_ordered_repeats"
	// MustRepeatKey is the entry of ERROR.Details for a call that is refused because its session moves to another router or
	// ends. Its value is true. Only callers that have announced RepeatFeature get it. It is valid only if the error also
	// carries NotExecutedKey, which states that the call was not executed.
	MustRepeatKey = "x_handed_back"
	// PrefixKey is an entry of ERROR.Details for a call that the client must repeat in its new session, if the call matched
	// a pattern registration. Its value is the prefix that all URIs of that registration share, since the client has to keep
	// the calls of all these URIs in order.
	PrefixKey = "x_prefix"
	// ReplacedSessionKey is the entry of HELLO.Details.authextra in which a new session names the id of the old session that it
	// replaces.
	ReplacedSessionKey = "succeeds"
	// StopSubscription is the subscription id of the EVENT that asks a client to move. It is the largest WAMP id.
	StopSubscription = 1 << 53
	// StopTopic is Details.topic of the EVENT that asks a client to move.
	StopTopic = "wamp.session.on_stop"
	// PrepareMoveProcedure is the meta procedure with which a client asks a stopping router to prepare its move to another
	// router. The client calls it in the old session, once the new session is open.
	PrepareMoveProcedure = "wamp.session.prepare_move"
	// MoveProcedure completes a client's move to another router. Calling it is the last request of the old session.
	MoveProcedure = "wamp.session.move"
)

// IsMoveProcedure reports whether uri is PrepareMoveProcedure or MoveProcedure. Calling them needs no permission, since they affect only
// the caller's own session.
func IsMoveProcedure(uri string) bool { return uri == PrepareMoveProcedure || uri == MoveProcedure }
