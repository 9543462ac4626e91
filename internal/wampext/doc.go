// Package wampext defines this router's extensions of WAMP, which the router and the Go client both implement: the abilities
// that WELCOME announces, addressed calls, leases, moves to another router, marked refusals and positions in a history.
// It holds their names and encodings. A file that defines a protocol begins with its description.
package wampext
