package core

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// quietDriver discards the output of steps.
type quietDriver struct{}

func (quietDriver) Now() time.Time                      { return time.Now() }
func (quietDriver) ReadTime(*backlog.Via) time.Time     { return time.Now() }
func (quietDriver) AfterFunc(d time.Duration, f func()) { time.AfterFunc(d, f) }
func (quietDriver) Go(f func())                         { go f() }
func (quietDriver) Output(control.Output)               {}
func (quietDriver) AfterStep(control.Output)            {}

// recorder is a standalone Core that records the order in which its inputs run.
type recorder struct {
	*Core
	order []string
}

func newRecorder() *recorder {
	self := registry.NewMember("router-0.1", "router-0")
	config := Config{
		Self: self, Table: registry.New(), Driver: quietDriver{},
		Logger: slog.New(slog.DiscardHandler), Random: func(int64) int64 { return 0 },
	}
	return &recorder{Core: New(config)}
}

func (r *recorder) input(name string) func(*control.Machine) {
	return func(*control.Machine) { r.order = append(r.order, name) }
}

func TestLeaseRequestsWaitForOneStepAndBlockNoSession(t *testing.T) {
	r := newRecorder()
	var want []string
	// Queue the requests from inside a step. A request that blocked until the end of the step would deadlock.
	r.Step(func(*control.Machine) {
		for session := range wamp.ID(1000) {
			want = append(want, fmt.Sprint(session))
			r.QueueLease(session+1, r.input(fmt.Sprint(session)))
		}
	})
	r.Step(r.input("tick"))
	if !slices.Equal(r.order, append(want, "tick")) {
		t.Errorf("the next step ran %v, want all requests in their order and then its own input", r.order)
	}
}

func TestLeaseRequestRunsBetweenRegistrationAndEndOfItsSession(t *testing.T) {
	r := newRecorder()
	r.Submit(t.Context(), nil, "realm", 2, r.input("other session"))
	r.Submit(t.Context(), nil, "realm", 1, r.input("register"))
	r.QueueLease(1, r.input("lease"))
	r.StepLease(1, r.input("release"))
	r.QueueLease(1, r.input("lease again"))
	r.StepInOrder("realm", 1, r.input("close"))
	want := []string{"register", "lease", "release", "lease again", "close"}
	if !slices.Equal(r.order, want) {
		t.Errorf("the inputs ran as %v, want %v", r.order, want)
	}
}

func TestSessionWithManyLeaseRequestsRunsTheStep(t *testing.T) {
	r := newRecorder()
	for range maxQueuedLeases {
		r.QueueLease(1, r.input("lease"))
	}
	if len(r.order) != maxQueuedLeases {
		t.Errorf("%d requests have run, want %d", len(r.order), maxQueuedLeases)
	}
}
