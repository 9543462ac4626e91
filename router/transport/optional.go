package transport

import (
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/eventloop"
	"github.com/wamp-operator/wamp-operator/router/internal/base/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
)

// Package session finds these interfaces by type assertion.
var _ interface {
	Suspender
	backlog.EncodedSender
	liveness.Source
	contract.SendLimiter
	contract.OutputReporter
	contract.ReceiveLimiter
	contract.RateLimiter
	contract.LagReporter
	contract.SpareBufferReporter
	contract.DrainWaiter
	contract.HeartbeatSender
	contract.PauseAllower
} = (*conn)(nil)

var _ interface {
	socket.Controller
	socket.CloseDetector
	socket.HalfCloser
} = (*eventloop.Conn)(nil)

var _ socket.HalfCloser = (*loopStream)(nil)

var _ contract.RoundTripper = livenessConn{}
