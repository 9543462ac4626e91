// Package inside exposes the client's internals to packages clienttest and clientotel without exporting them to programs.
package inside

import (
	"context"
	"net"
)

// Dial connects to a router that speaks RawSocket.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// Service is a *client.Service under test.
type Service interface {
	// RunJobs runs each job once, and returns their errors. wanted ends when they have to return, and valid with the lease.
	RunJobs(wanted, valid context.Context, term uint64) error
	// Reads reports whether a loop over Events has subscribed to a topic or pattern.
	Reads(topic string) bool
	// Idle reports whether handlers and loops have processed the events that the router has sent so far.
	Idle(ctx context.Context) bool
}

// Attach makes a *client.Service that has not run connect with dial, and leaves its jobs to the test. Package client sets it.
var Attach func(service any, dial Dial) (Service, error)

// AnswerURI returns the URI that a caller gets for the error of a handler. canceled is the error of the handler's context.
// Package client sets it.
var AnswerURI func(err, canceled error) string
