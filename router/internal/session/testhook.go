package session

import "sync/atomic"

// This code has the hook with which package queuetest stops the send queues of all sessions.

// BeforeEncoding runs before a queued message is converted or compressed. It is nil in production.
var BeforeEncoding atomic.Pointer[func()]
