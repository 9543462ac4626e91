package client

import (
	"context"
	"errors"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/client/internal/inside"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// testAddress is the placeholder address of the in-process router of package clienttest.
const testAddress = "tcp://clienttest.invalid:1"

func init() {
	inside.Attach = func(service any, dial inside.Dial) (inside.Service, error) { return service.(*Service).attach(dial) }
}

// serviceUnderTest is the adapter through which package clienttest controls a Service and its jobs. It implements
// inside.Service.
type serviceUnderTest struct {
	service *Service
	jobs    []*job
	state   StateFunc
	// tenure is nil unless the state is loaded.
	tenure *Tenure
}

func (s *Service) attach(dial inside.Dial) (inside.Service, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.started {
		return nil, errors.New("the service has been run before")
	}
	cfg := &s.client.cfg
	cfg.Addresses = []string{testAddress}
	cfg.NetDial = dial
	cfg.Login = nil
	cfg.HeaderFunc = nil
	s.configErr = nil // errors in the environment's connection settings no longer matter
	attached := &serviceUnderTest{service: s, jobs: s.jobs, state: s.state}
	s.jobs = nil
	s.state = nil
	return attached, nil
}

func (u *serviceUnderTest) RunJobs(wanted, valid context.Context, term uint64) error {
	failures := make([]error, len(u.jobs))
	var running sync.WaitGroup
	for i, j := range u.jobs {
		running.Go(func() {
			err := j.runRecovering(wanted, &Lease{Term: term, heldCtx: valid})
			if wanted.Err() == nil || !errors.Is(err, context.Canceled) {
				failures[i] = err
			}
		})
	}
	running.Wait()
	return errors.Join(failures...)
}

func (u *serviceUnderTest) NeedsLoad() bool { return u.state != nil && u.tenure == nil }

func (u *serviceUnderTest) Load(term uint64) error {
	tenure := startTenure(context.Background(), u.state, term)
	select {
	case <-tenure.loaded:
		u.tenure = tenure
		return nil
	case <-tenure.ended:
		tenure.drop()
		return tenure.err
	}
}

func (u *serviceUnderTest) Unload(term uint64, saves bool) error {
	tenure := u.tenure
	if tenure == nil {
		return nil
	}
	u.tenure = nil
	defer tenure.drop()
	tenure.term.Store(term)
	if saves {
		t := u.service.candidacy.timeline
		for changed := t.nextChange(); t.delayed.Load(); changed = t.nextChange() {
			<-changed
		}
		close(tenure.saveDue)
	} else {
		tenure.drop()
	}
	<-tenure.ended
	return tenure.err
}

func (u *serviceUnderTest) IsReadingTopic(topic string) bool {
	for key := range u.service.eventReaders.Range {
		if key.(*Subscription).uri == topic {
			return true
		}
	}
	return false
}

func (u *serviceUnderTest) Idle(ctx context.Context) bool {
	clients := []*Client{u.service.client}
	for key := range u.service.eventReaders.Range {
		clients = append(clients, key.(*Subscription).c)
	}
	for _, c := range clients {
		// Use an invalid UNSUBSCRIBE as a barrier: its ERROR arrives after all events that the router has already sent.
		_, _ = c.roundTrip(ctx, requestHead{msgType: wamp.Unsubscribe, id: wamp.MaxID}, &outgoingContent{})
		if c.hasBusyQueues() {
			return false
		}
	}
	return true
}

func (u *serviceUnderTest) AwaitChanges(ctx context.Context) {
	u.service.client.awaitDynamicRequests(ctx)
}
