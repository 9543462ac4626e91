package transport

import (
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/netio/eventloop"
	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// Package session finds these interfaces by type assertion.
var _ interface {
	Suspender
	backlog.EncodedSender
	liveness.Source
	SendLimiter
	OutputReporter
	ReceiveLimiter
	RateLimiter
	LagReporter
	SpareBufferReporter
	DrainWaiter
	HeartbeatSender
	PauseAllower
} = (*conn)(nil)

var _ interface {
	socket.Controller
	socket.CloseDetector
	socket.HalfCloser
} = (*eventloop.Conn)(nil)

var _ socket.HalfCloser = (*loopStream)(nil)

var _ RoundTripper = livenessConn{}
