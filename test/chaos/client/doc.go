// Package client is a WAMP client for load tests with faults, which exposes each connection and each message. It uses RawSocket and
// MessagePack, and keeps many calls in flight on one connection without a goroutine for each.
//
// Ordinary clients use router/client. This package is for clients that misbehave ([Plain]), and for histories, whose checks need the
// session, the time of each REGISTERED, and the time of the last received byte. Each call ends in exactly one Answer, which
// distinguishes a router's answer from a loss of the connection.
//
// After a lost connection, the client connects to the next replica of a list, with exponential backoff and jitter. After a router's
// GOODBYE, it connects to another replica at once. It makes no further calls in the old session, but still reads the answers there.
package client
