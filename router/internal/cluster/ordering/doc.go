// Package ordering keeps the calls of a session in order when they take different paths to a callee.
//
// WAMP guarantees that calls from one caller reach one callee in the order in which they were made (basic profile, "Ordering
// Guarantees"). On one path the links guarantee that. But a call goes either directly to its callee's router, or through its
// procedure's owner, the router that chooses the callee for the whole cluster. So a later call could overtake an earlier
// one.
//
// # Markers
//
// When a session changes the path of its calls while some have no answer, its router sends a wire.OrderMarker behind them
// on the old path. An owner forwards the marker to all routers, behind the calls that it has forwarded. Each further
// call of the session names the markers that it must arrive behind. The callee's router delays such a call until
// those markers have arrived. The caller does not wait, and a session that keeps to one path causes no marker.
//
// This is right because links keep their order: when a marker has arrived, each earlier call on its path has been
// delivered or refused. Delayed calls are released in the order of their numbers, and before any later call is
// delivered. The order of refused calls is up to package waiting.
//
// # Lost markers
//
// A marker can be lost with a link, and then so are the calls before it. A router therefore waits for no marker from a
// member without links, and for no marker longer than waiting.OrderWait. When links come up, both sides send markers
// that replace the lost ones.
//
// # Locks
//
// Session.mu comes before Sequencer.mu. The callee is called with Sequencer.mu held.
package ordering
