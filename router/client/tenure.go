package client

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// StateFunc loads the state of an instance, calls [Tenure.Serve], and then saves the state. Its context ends when the instance
// has lost its place.
type StateFunc func(ctx context.Context, tenure *Tenure) error

// WhileActive declares the function that loads and saves the instance's state:
//
//	service.WhileActive(func(ctx context.Context, tenure *client.Tenure) error {
//		if err := load(ctx, tenure.Term()); err != nil {
//			return err
//		}
//		if err := tenure.Serve(); err != nil {
//			return err // another instance may be at work
//		}
//		return save(ctx, tenure.Term())
//	})
//
// Elected procedures, jobs and the active instance's events run only during Serve. In a planned handover, the successor loads
// after the save. If the load fails or panics, a standby takes over. A service has one such function.
func (s *Service) WhileActive(state StateFunc) {
	s.declare(func() {
		if s.state != nil {
			panic("client: a Service has only one WhileActive")
		}
		s.state = state
	})
}

// Tenure is one run of a [StateFunc], from its load to its save.
type Tenure struct {
	term atomic.Uint64
	ctx  context.Context
	drop context.CancelFunc
	// loaded is closed by Serve, saveDue when the function has to save, and ended when it has returned.
	loaded, saveDue, ended chan struct{}
	serve                  func() error
	// err is why the load, the save or the clean-up has failed. It is valid once ended is closed.
	err error
}

// Term returns the fencing token. It can grow between load and save.
func (t *Tenure) Term() uint64 { return t.term.Load() }

// Serve reports that the state is loaded, and blocks while the instance is active. It returns nil when the last call has
// ended, and the state has to be saved. If the instance has lost its place, it returns the error of the function's context,
// and the state must not be saved.
func (t *Tenure) Serve() error { return t.serve() }

// startTenure runs state in a new goroutine.
func startTenure(ctx context.Context, state StateFunc, term uint64) *Tenure {
	t := &Tenure{loaded: make(chan struct{}), saveDue: make(chan struct{}), ended: make(chan struct{})}
	t.term.Store(term)
	t.ctx, t.drop = context.WithCancel(ctx)
	t.serve = sync.OnceValue(func() error {
		close(t.loaded)
		select {
		case <-t.saveDue:
		case <-t.ctx.Done():
		}
		return t.ctx.Err()
	})
	go func() {
		defer close(t.ended)
		t.err = t.run(state)
	}()
	return t
}

func (t *Tenure) run(state StateFunc) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
	}()
	err = state(t.ctx, t)
	switch {
	case t.isDropped() && (err == nil || errors.Is(err, context.Canceled)):
		return nil
	case err == nil && !t.isSaving():
		return errors.New("the function of WhileActive has returned without waiting for Tenure.Serve")
	}
	return err
}

func (t *Tenure) isLoaded() bool { return isClosed(t.loaded) }

func (t *Tenure) isSaving() bool { return isClosed(t.saveDue) }

func (t *Tenure) isDropped() bool { return t.ctx.Err() != nil }
