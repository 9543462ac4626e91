// Package httpapi serves realms to HTTP clients: calls and publications as single requests, and events as
// streams, without a WAMP session.
//
// Each request gets its own [session.Session], which is in no session list and is not announced to the other routers. Dealer
// and broker treat it like a WAMP client's session, so permissions, disclosure, timeouts, and held and retried calls work
// the same. In place of a connection the session has an exchange, which stores the request's single answer.
//
// [Server.Handler] finds the realm that the path names, and looks up the operation in the map operations. request.go
// authenticates the request with [Credentials.Check] and passes a CALL or PUBLISH on. The dealer writes the RESULT to the
// exchange (exchange.go), and answer.go writes the response. streamedcall.go sends progressive results as server-sent
// events.
package httpapi
