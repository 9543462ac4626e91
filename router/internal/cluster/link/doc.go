// Package link connects each pair of routers with one connection for control messages and one for calls and
// events. It transports opaque frames, and encrypts them with the keys of the cluster.
//
// The handshake names the cluster and both members, and chooses the highest protocol version that both support
// (handshake.go). The two connections then form one [Link], and break together. Frames on one connection arrive in
// order, and none is sent again on a later link. So a receiver gets a prefix of what was sent, followed by the news
// that the link broke. The protocols above rely on that and on nothing else.
//
// Heartbeats detect a member that is silent (monitor.go). Each heartbeat also confirms the latest heartbeat received, so the
// other side knows up to which time its data has arrived. If two members cannot reach each other, a third member relays the
// bytes of their link, which it cannot read if the cluster has a key (relay.go).
//
// After 0.5 s without a heartbeat new calls avoid a member, and after 0.8 s the link is closed. A router that its CPU limit
// throttles, or whose timers are repeatedly late, announces that in its heartbeats. The others then wait up to 5 s longer,
// but only while its kernel acknowledges their own heartbeats. So a lost process, node or network is detected as fast as for
// any router. Heartbeats wait for no step of package control, and count as received when they have reached the kernel. A
// slow router learns from their confirmations how long the others will wait (starvationnotice.go).
//
// [Handler.Timeout] lengthens both the 0.5 s and the 0.8 s. Each side applies its own value, since either may break a link
// at any moment.
//
// A link also breaks when only one of its connections delivers (deadconn.go). If large packets are the cause, the next
// link avoids that path (padding.go).
//
// A further, idle connection shows whether the process behind a broken link has exited (lifeline.go).
//
// Keys can be replaced while the router runs (keys.go).
//
// # The reader
//
// One goroutine calls [Handler.Frame] for the calls, answers and events of all realms, and the link breaks if that goroutine
// reads too little for writeWait. So it converts calls itself, but leaves all other large conversions and all large
// compression to the receiving connection: see backlog.Via.TooMuchWork, and deferred.go in package session. It waits for that
// work only at a connection's limit, and for a bounded time.
package link
