// Package testhook has the hook with which package queuetest stops the send queues of all sessions.
package testhook

import "sync/atomic"

// BeforeEncoding runs before a queued message is converted or compressed. It is nil in production.
var BeforeEncoding atomic.Pointer[func()]
