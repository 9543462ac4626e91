package session

// ReadabilityCheck caches whether Autobahn|Python can read an encoded EVENT. The check scans the whole message, so the
// subscribers that get the same bytes share its result.
type ReadabilityCheck struct {
	// Done is true once the message has been scanned.
	Done bool
	// Err says why the message is unreadable, or is nil.
	Err error
}
