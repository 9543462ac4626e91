package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var errNilHandler = errors.New("the handler is nil")

// ServiceRegistration is a procedure that [Service.Register] has added.
type ServiceRegistration struct {
	service      *Service
	registration *Registration
}

// Register adds a procedure, before or while the service runs. It does not wait for the router, but sends its request before
// the service's later calls and publications, unless an earlier request for uri is still unanswered. The handler is treated
// like one of [Service.Procedure]: it runs inside the hooks, and a stop waits for its calls.
//
// Each new session registers the procedure again, and sends its first 64 requests ahead of calls and publications. If
// the router refuses or revokes it, the service logs that and asks again each second. [Service.Ready], [Service.Signatures]
// and jobs ignore the procedure. If a WampService selects it by a prefix, mark that prefix optional, or else a procedure
// that only a standby has makes that standby active.
//
// Register returns an error for an invalid URI or option, and if the service has a handler for uri with the same Match. It
// returns [ErrClosed] once the stopping service has unregistered its procedures.
func (s *Service) Register(uri string, handler Handler, options ...RegisterOptions) (*ServiceRegistration, error) {
	return s.register(nil, uri, handler, options)
}

// register implements Register, for which setup is nil, and Setup.Register.
func (s *Service) register(setup *Setup, uri string, handler Handler, options []RegisterOptions) (*ServiceRegistration, error) {
	var all Options
	for _, o := range options {
		all = merged(all, o.Options())
	}
	if err := checkRegistration(uri, handler, all); err != nil {
		return nil, fmt.Errorf("registering %q: %w", uri, err)
	}
	r := s.client.newRegistration(uri, s.serviceHandler(handler), []Options{all})
	r.makeDynamic("procedure " + uri)
	key := r.key()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unregistered.Load() {
		return nil, ErrClosed
	}
	replaced, overtaken := setup.claim(&r.binding)
	if overtaken {
		return &ServiceRegistration{service: s, registration: r}, nil
	}
	existing := s.dynamicProcedures[key]
	if s.declaredKeys[key] || existing != nil && &existing.binding != replaced {
		return nil, &Error{URI: wamp.ErrProcedureAlreadyExists, Args: []any{fmt.Sprintf("the service already has a handler for %q", uri)}}
	}
	if replaced != nil && !r.takeOver(replaced) {
		replaced.beginRelease()
	}
	if err := s.client.addDynamic(&r.binding); err != nil {
		return nil, err
	}
	s.dynamicProcedures[key] = r
	return &ServiceRegistration{service: s, registration: r}, nil
}

// Ready waits until the router has registered the procedure in the current session, or ctx ends. It returns the router's
// refusal as an [*Error], except for [ErrUnavailable], after which it keeps waiting. In each case the service goes on asking.
// After Unregister or the service's stop, the error matches [ErrCanceled].
func (r *ServiceRegistration) Ready(ctx context.Context) error {
	return r.registration.dynamic.ready(ctx)
}

// Unregister removes the procedure without waiting for the router, and frees its URI for another handler. Calls that the
// router has delivered finish. Unregister may be called again, and by the procedure's own handler.
func (r *ServiceRegistration) Unregister() {
	s := r.service
	key := r.registration.key()
	s.mu.Lock()
	defer s.mu.Unlock()
	r.registration.beginRelease()
	if s.dynamicProcedures[key] == r.registration {
		collections.DeleteAndShrink(&s.dynamicProcedures, key, &s.dynamicProceduresPeak)
	}
}

// checkRegistration returns an error if every router would refuse the registration.
func checkRegistration(uri string, handler Handler, options Options) error {
	if handler == nil {
		return errNilHandler
	}
	if err := checkPattern(uri, options); err != nil {
		return err
	}
	if uri == "wamp" || strings.HasPrefix(uri, "wamp.") {
		return &Error{URI: wamp.ErrInvalidURI, Args: []any{"URIs that begin with wamp. are reserved"}}
	}
	policies := []Policy{InvokeSingle, InvokeFirst, InvokeLast, InvokeRoundRobin, InvokeRandom}
	if invoke, given := options["invoke"].(string); given && !slices.Contains(policies, Policy(invoke)) {
		return &Error{URI: wamp.ErrInvalidArgument, Args: []any{fmt.Sprintf("Invoke is %q, and must be one of %v", invoke, policies)}}
	}
	if concurrency, _ := options["concurrency"].(int); concurrency < 0 {
		return &Error{URI: wamp.ErrInvalidArgument, Args: []any{fmt.Sprintf("Concurrency is %d, and must not be negative", concurrency)}}
	}
	return nil
}

// checkPattern returns an error if the option "match" is unknown, or uri is not valid with it.
func checkPattern(uri string, options Options) error {
	name, _ := options["match"].(string)
	match, err := wamp.ParseMatch(name)
	if err != nil {
		return &Error{URI: wamp.ErrInvalidArgument, Args: []any{err.Error()}}
	}
	if err := (wamp.URILimits{}).Check(uri, match); err != nil {
		return &Error{URI: wamp.ErrInvalidURI, Args: []any{err.Error()}}
	}
	return nil
}
