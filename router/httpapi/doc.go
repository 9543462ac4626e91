// Package httpapi serves realms to HTTP clients: calls and publications as single requests, and events as
// streams, without a WAMP session.
//
// This package is not a public API. Its released names keep working.
//
// A request gets a [session.Session] of its own that no list contains and that costs the cluster nothing.
// Dealer and broker treat it like that of a client, so permissions, disclosure, timeouts, held and repeated
// calls are the same. Its connection is an exchange, which keeps the one answer.
//
// [Server.Handler] finds the realm and, in the table operations, what the path asks for. request.go authenticates the
// request with [Credentials.Check] and passes a CALL or PUBLISH on. The dealer writes the RESULT to the exchange
// (exchange.go), and answer.go writes the response. streamedcall.go sends progressive results as server-sent events.
package httpapi
