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
	// RunJobs runs each job once, and returns their errors. Canceling the first context asks the jobs to return. The second
	// becomes Lease.Context, which ends when the lease is lost.
	RunJobs(wanted, valid context.Context, term uint64) error
	// NeedsLoad reports whether the service has a function of WhileActive that is not running. Load runs that function until it
	// serves. Unload lets it save, or ends its context, and returns its error. These three are not safe for concurrent use.
	NeedsLoad() bool
	Load(term uint64) error
	Unload(term uint64, saves bool) error
	// IsReadingTopic reports whether a running Service.Events loop has subscribed to this topic or pattern.
	IsReadingTopic(topic string) bool
	// Idle reports whether the event handlers and Service.Events loops have processed all events that the router has sent so
	// far.
	Idle(ctx context.Context) bool
	// AwaitChanges waits until the router has applied the service's earlier calls of Register, Unregister and AddSubscription.
	AwaitChanges(ctx context.Context)
}

// Attach prepares a *client.Service for a test, before it runs: the service will connect with dial, and its jobs will run
// only through RunJobs. Package client sets this variable.
var Attach func(service any, dial Dial) (Service, error)

// AnswerURI returns the URI that a caller gets for the error of a handler. canceled is the error of the handler's context.
// Package client sets it.
var AnswerURI func(err, canceled error) string
