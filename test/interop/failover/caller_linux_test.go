package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// roundInterval is the resolution of all times. A higher rate would overload Autobahn|Python on a busy machine.
const roundInterval = 250 * time.Millisecond

// startCallers starts a caller at each router, which moves to another router when it loses its session. Until the test ends, they
// call all cells in rounds, whether or not earlier calls were answered. They repeat no call, and set no timeout.
func (w *world) startCallers() {
	ctx := w.t.Context()
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	var all []client.Router
	for _, r := range w.Replicas {
		all = append(all, client.Router{Name: r.Name, Address: r.Address})
	}
	var sessions [routers]atomic.Pointer[client.Session]
	for i := range sessions {
		cfg := client.Config{Routers: slices.Concat(all[i:], all[:i]), Dial: w.Dial, Realm: realm, Joined: sessions[i].Store}
		running.Go(func() { client.Run(ctx, cfg) })
	}
	ticks := time.Tick(roundInterval)
	running.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticks:
			}
			for _, c := range w.cells {
				number := c.history.begin(time.Now(), len(sessions))
				for i := range sessions {
					c.call(sessions[i].Load(), number)
				}
			}
		}
	})
}

// call makes one call of a round. s is nil if the caller has never joined.
func (c *cell) call(s *client.Session, round int) {
	record := client.ReceiverFunc(func(a *client.Answer) {
		callee, _ := client.Number(a.Arguments, 0)
		c.history.answer(round, time.Now(), callee, failureOf(a))
	})
	if s == nil || !s.Call(c.uri, nil, record) {
		c.history.answer(round, time.Now(), 0, errors.New("a caller has no session"))
	}
}

// failureOf returns nil for a RESULT.
func failureOf(a *client.Answer) error {
	if a.Error != "" {
		return errors.New(a.Error)
	}
	return a.Lost
}

// checkRegistrations asks a router whether the last session of each living callee is among the callees of its procedure.
func (w *world) checkRegistrations(r *lab.Replica) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	conn, err := w.Dial(ctx, "tcp", r.Address)
	if err != nil {
		return err
	}
	s, err := client.Join(ctx, conn, r.Name, realm, client.Silent{})
	if err != nil {
		return err
	}
	defer s.Break()
	context.AfterFunc(ctx, s.Break)

	var problems []error
	for _, c := range w.cells {
		listed, err := listCallees(s, c.uri)
		if err != nil {
			problems = append(problems, fmt.Errorf("%v: listing the callees at %s: %w", c, r.Name, err))
			continue
		}
		for _, callee := range []*callee{c.active, c.spare} {
			if callee != nil && !callee.program.gone && !slices.Contains(listed, callee.outcome().Session) {
				problems = append(problems, fmt.Errorf("%v: %s does not list a living callee, whose last REGISTER had the outcome %+v",
					c, r.Name, callee.outcome()))
			}
		}
	}
	return errors.Join(problems...)
}

// listCallees returns the sessions that have registered a procedure.
func listCallees(s *client.Session, uri string) ([]wamp.ID, error) {
	found, err := ask(s, "wamp.registration.lookup", uri)
	if err != nil {
		return nil, err
	}
	registration, ok := found.Uint()
	if !ok {
		return nil, nil
	}
	callees, err := ask(s, "wamp.registration.list_callees", registration)
	if err != nil {
		return nil, err
	}
	var sessions []wamp.ID
	list, _ := callees.Walk()
	for element, ok := list.Next(); ok; element, ok = list.Next() {
		session, _ := element.Uint()
		sessions = append(sessions, wamp.ID(session))
	}
	return sessions, nil
}

// ask makes a call, and returns the first value of its result.
func ask(s *client.Session, procedure string, argument any) (wamp.Value, error) {
	answers := make(chan client.Answer, 1)
	arguments := wamp.MustPayload(wamp.MessagePack, []any{argument}, nil).Args
	sent := s.Call(procedure, arguments, client.ReceiverFunc(func(a *client.Answer) {
		answers <- client.Answer{Error: a.Error, Lost: a.Lost, Arguments: slices.Clone(a.Arguments)}
	}))
	if !sent {
		return wamp.Value{}, client.ErrLost
	}
	answer := <-answers
	values, _ := wamp.Value{Format: wamp.MessagePack, Raw: answer.Arguments}.Walk()
	first, _ := values.Next()
	return first, failureOf(&answer)
}
