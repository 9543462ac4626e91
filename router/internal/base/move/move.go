// Package move has the names of the protocol by which a busy client leaves a stopping router without losing a call.
//
// A move is a reconnect in which the old session stays open for the answers to its calls:
//
//  1. The client has sent [AbleKey] in HELLO.
//  2. If the session has open calls, the stopping router sends the notice: an EVENT with [NoticeSubscription] and
//     [NoticeTopic].
//  3. The client opens the successor, a session at another router, with [SucceedsKey]. It does not use that session yet,
//     and other clients do not see it if it has the same authid.
//  4. It calls [PrepareProcedure] in the old session, and goes on working there. The result comes when the session has no
//     lease, no invocation (but see [OverlapFeature]), and no call that waits for a callee (but see below). The session
//     has no registration from then on.
//  5. It holds its new requests, and calls [Procedure] in the old session. The result comes when the earlier calls and events
//     have reached the routers of their receivers. For all other clients the session has ended then.
//  6. It uses the successor like any new session. The router ends the old one when its last call is answered,
//     or at drainTimeout.
//
// So only one session at a time has the client's registrations, subscriptions and testaments, and no request overtakes
// an earlier one. The router may send GOODBYE at any step.
//
// # Calls that wait
//
// With [RepeatFeature], waiting calls do not delay step 4. Step 5 hands back those that have reached no callee: each gets
// wamp.error.unavailable with [HandedBackKey] before the result. The client repeats them in the successor, in the order in
// which it made them and before any new call of their procedures. It may first spend a moment on preparing the successor, also
// with calls. The repeats keep their age in the queue: see package ages.
//
// Without the feature, only a call whose wait spec.queue ends before the router stops does not delay step 4. Step 5 waits
// a second for such calls, and then refuses them as not executed.
package move

const (
	// AbleKey is the entry of HELLO.Details.authextra by which a client asks for the notice. Its value is true.
	AbleKey = "moves"
	// OverlapFeature is the feature of a callee that can move while invocations with duringHandover: Overlap are open.
	// Clients that were written for 0.7.0 rely on a moved session having none, and may close it before they have answered.
	OverlapFeature = "x_overlapping_moves"
	// RepeatFeature is the feature of a caller that repeats the calls that are handed back, in order and before new ones.
	RepeatFeature = "x_ordered_repeats"
	// HandedBackKey is the entry of ERROR.Details for a call that is refused because its session moves or ends. Its value
	// is true. Only callers with RepeatFeature get it, and it counts only together with the mark of package refusals.
	HandedBackKey = "x_handed_back"
	// PrefixKey accompanies HandedBackKey if the call is for a pattern. Its value is what all URIs of that procedure begin
	// with, since the client has to keep the order of their calls too.
	PrefixKey = "x_prefix"
	// SucceedsKey is the entry of HELLO.Details.authextra with the id of the session that has got the notice.
	SucceedsKey = "succeeds"
	// NoticeSubscription is the subscription id of the notice: the largest id.
	NoticeSubscription = 1 << 53
	// NoticeTopic is the detail topic of the notice.
	NoticeTopic = "wamp.session.on_stop"
	// PrepareProcedure states that the client has a successor.
	PrepareProcedure = "wamp.session.prepare_move"
	// Procedure is the last request of the old session.
	Procedure = "wamp.session.move"
)

// IsProcedure reports whether a URI is that of a step of a move. These need no permission, since they concern only the
// caller's own session.
func IsProcedure(uri string) bool { return uri == PrepareProcedure || uri == Procedure }
