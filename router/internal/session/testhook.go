package session

import "sync/atomic"

// This file has the hook with which the tests in conformance/sendqueue stop the send queues of all sessions.

// BeforeEncoding runs before a queued message is converted or compressed. It is nil in production.
var BeforeEncoding atomic.Pointer[func()]
