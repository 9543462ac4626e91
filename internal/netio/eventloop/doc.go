// Package eventloop reads many TCP connections in one goroutine, on Linux. A connection without input
// needs no goroutine, and the answers to several connections share one write for each destination.
//
// A [Loop] works in passes. In each pass it asks epoll which connections have input, runs one step of each connection's
// [Reader], and then flushes the output of these steps. Without work it waits in Go's poller, which costs less than a thread
// that blocks in epoll_wait. The connections themselves are removed from Go's poller: otherwise each message would wake the
// runtime as well.
//
// A step must not block. Code that needs to block calls backlog.Via.BeforeWait first. Another goroutine then continues the
// loop, and the step goes on in an ordinary goroutine. Package looptest finds waits that lack this call.
//
// The loop starts an additional goroutine while passes take long, or when a step blocks anyway, for example on a mutex. That
// goroutine ends when there is too little work for two.
//
// # Life cycle of a connection
//
//  1. After the handshake of the transport, the socket moves from Go's poller to the loop's epoll
//     (transport/suspend.go). The connection keeps its goroutine until WELCOME.
//  2. From then on session.Session.Run returns when there is nothing to read, and the loop calls it again when there
//     is. That is a step, of at most 64 frames.
//  3. Connections with input left over share every second pass, so clients that flood do not queue up before the others
//     (schedule.go). After eight such steps in a row they share goroutines outside the loop, on at most half of the
//     processors (flood.go). While no other connection has input, their passes share one write for up to 150 µs.
//  4. A connection leaves the loop for a goroutine while the loop would only add to its cost: while it sends messages
//     of 32 KiB or more, or many single messages to a router that has little else to do (detach.go).
//
// A session leaves the event loop's goroutine (BeforeWait) for every message except CALL, YIELD, ERROR, PUBLISH, REGISTER
// and SUBSCRIBE, for messages above 128 KiB, and for events with more than 256 subscribers or 256 KiB for all of them. Code
// that blocks without doing so delays other clients by up to 20 ms, until a watchdog adds a goroutine.
//
// Unix sockets, long-poll, HTTP requests and links between routers have goroutines of their own. The readers of links
// already write once for each read, so the loop would make them no cheaper. gnet, nbio and netpoll are not used: their TLS
// is missing or slower, and they cannot hand a loop over to another goroutine.
package eventloop
