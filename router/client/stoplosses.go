package client

import (
	"context"
	"sync/atomic"
)

// stopLosses records whether a stopping Service has lost state or events. Earlier losses are only logged and reported to the
// router, since a service must not fail at its stop for a handover weeks earlier.
type stopLosses struct {
	// running ends when the stop begins. It is set before the service connects.
	running context.Context
	first   atomic.Pointer[error]
}

func (l *stopLosses) record(err error) {
	if l.running.Err() != nil {
		l.first.CompareAndSwap(nil, &err)
	}
}

func (l *stopLosses) err() error {
	if first := l.first.Load(); first != nil {
		return *first
	}
	return nil
}
