package services

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Conflict describes why a WampService or WampProcedure cannot be served together with an older one.
type Conflict struct {
	// With is the older resource, and Kind is its kind.
	Kind string
	With metav1.Object
	// Reason states the conflict and its remedy, as a clause that follows the name of the earlier declaration.
	Reason string
}

// ConflictChecker admits the services and procedures of a cluster one by one, the oldest first, and refuses each that
// conflicts with an earlier one. It does not compare procedures with each other. The zero value is empty.
type ConflictChecker struct {
	realms     map[string]*entries
	procedures map[string]*uriIndex[*v1alpha1.WampProcedure] // by realm
}

// AddService accepts a service and returns nil, or returns its conflict with a resource that was added earlier.
func (c *ConflictChecker) AddService(service *v1alpha1.WampService) *Conflict {
	realm := service.Spec.Realm
	for i := range service.Spec.Procedures {
		wanted := &service.Spec.Procedures[i]
		taken, found := c.realms[realm].overlapping(wanted)
		if found {
			return &Conflict{Kind: v1alpha1.KindWampService, With: taken.service, Reason: fmt.Sprintf(
				"has %s (match: %s), which overlaps with %s (match: %s): a procedure can belong to one WampService only",
				taken.URI, taken.Match, wanted.URI, wanted.Match)}
		}
	}
	for procedure := range c.proceduresIn(service) {
		err := checkProcedureAgainstService(service, procedure)
		if err != nil {
			return &Conflict{Kind: v1alpha1.KindWampProcedure, With: procedure,
				Reason: fmt.Sprintf("declares %s, and %v", procedure.Spec.URI, err)}
		}
	}
	if c.realms == nil {
		c.realms = map[string]*entries{}
	}
	addService(c.realms, service)
	return nil
}

// proceduresIn returns the accepted WampProcedures that belong to service, once for each entry of spec.procedures that
// selects them.
func (c *ConflictChecker) proceduresIn(service *v1alpha1.WampService) iter.Seq[*v1alpha1.WampProcedure] {
	return func(yield func(*v1alpha1.WampProcedure) bool) {
		admitted := c.procedures[service.Spec.Realm]
		if admitted == nil {
			return
		}
		for i := range service.Spec.Procedures {
			entry := &service.Spec.Procedures[i]
			for procedure := range admitted.overlapCandidates(entry.Match, entry.URI) {
				if Selects(entry, procedure.Spec.Match, procedure.Spec.URI) && !yield(procedure) {
					return
				}
			}
		}
	}
}

// AddProcedure accepts a procedure and returns nil, or returns its conflict with a service that was added earlier.
func (c *ConflictChecker) AddProcedure(procedure *v1alpha1.WampProcedure) *Conflict {
	service := c.ServiceOf(procedure)
	if service != nil {
		err := checkProcedureAgainstService(service, procedure)
		if err != nil {
			return &Conflict{Kind: v1alpha1.KindWampService, With: service,
				Reason: fmt.Sprintf("contains %s, and %v", procedure.Spec.URI, err)}
		}
	}
	if c.procedures == nil {
		c.procedures = map[string]*uriIndex[*v1alpha1.WampProcedure]{}
	}
	spec := &procedure.Spec
	if c.procedures[spec.Realm] == nil {
		c.procedures[spec.Realm] = &uriIndex[*v1alpha1.WampProcedure]{}
	}
	c.procedures[spec.Realm].add(spec.Match, spec.URI, procedure)
	return nil
}

// ServiceOf returns the admitted service that contains a procedure, or nil.
func (c *ConflictChecker) ServiceOf(procedure *v1alpha1.WampProcedure) *v1alpha1.WampService {
	selecting := c.realms[procedure.Spec.Realm].selecting(procedure.Spec.Match, procedure.Spec.URI)
	if len(selecting) == 0 {
		return nil
	}
	return selecting[0].service
}

// checkProcedureAgainstService returns an error if a WampProcedure contradicts the WampService that covers it. The procedure may override
// limits, but not service-wide settings such as invoke, traffic and failover.
//
// "invoke: single" is the default of a WampProcedure, and cannot be distinguished from an omitted field. So it is accepted
// in a service with one active instance. It is refused if the instances share the calls, because a procedure that is meant
// to have one callee would silently get several.
func checkProcedureAgainstService(service *v1alpha1.WampService, procedure *v1alpha1.WampProcedure) error {
	want := service.Spec.ProcedureSpec()
	have := &procedure.Spec
	inherits := have.Invoke == v1alpha1.InvokeSingle && want.Invoke.HasActiveCallee()
	switch {
	case service.Namespace != procedure.Namespace && service.Namespace != "" && procedure.Namespace != "":
		return errors.New("the namespaces differ: a WampProcedure inside a WampService must be in the namespace of the WampService")
	case have.Invoke != want.Invoke && !inherits:
		return fmt.Errorf("the WampProcedure has invoke: %s while the WampService has invoke: %s: set the same policy in both", have.Invoke, want.Invoke)
	case have.HTTP != nil:
		return errors.New("a WampProcedure with spec.http cannot be inside a WampService: change the URI of one of them")
	case len(have.Traffic.Shares()) > 0 && !slices.Equal(have.Traffic.Shares(), want.Traffic.Shares()):
		return errors.New("spec.traffic differs: set it in the WampService only")
	}
	field := differingFailover(have.Failover, &want)
	if field != "" {
		return fmt.Errorf("spec.failover.%s differs: set it in the WampService only", field)
	}
	return nil
}

// differingFailover returns the name of the first failover setting in which a WampProcedure contradicts its WampService, or
// "". It ignores maxAttempts, which a procedure may override.
func differingFailover(procedure *v1alpha1.Failover, inherited *v1alpha1.WampProcedureSpec) string {
	service := inherited.Failover
	// differs reports whether the procedure's value (have) contradicts the service's (want). It ignores the field's default
	// (unset), which cannot be distinguished from an omitted field.
	differs := func(have, want *metav1.Duration, unset time.Duration) bool {
		return have != nil && have.Duration != unset && have.Duration != want.Duration
	}
	const noDefault = -1
	switch {
	case procedure == nil:
		return ""
	case ptr.Deref(procedure.Exclusive, false) && !inherited.Exclusive(v1alpha1.PartitionMajority):
		return "exclusive"
	case len(procedure.Prefer) > 0 && !slices.Equal(procedure.Prefer, service.Prefer):
		return "prefer"
	case differs(procedure.UnreachableAfter, service.UnreachableAfter, v1alpha1.DefaultUnreachableAfter):
		return "unreachableAfter"
	case differs(procedure.UnresponsiveAfter, service.UnresponsiveAfter, noDefault):
		return "unresponsiveAfter"
	case differs(procedure.ReturnWithin, service.ReturnWithin, noDefault):
		return "returnWithin"
	case differs(procedure.FailbackAfter, service.FailbackAfter, v1alpha1.DefaultFailbackAfter):
		return "failbackAfter"
	case differs(procedure.FinishWithin, service.FinishWithin, v1alpha1.DefaultFinishWithin):
		return "finishWithin"
	case differs(procedure.LeaseDuration, service.LeaseDuration, noDefault):
		return "leaseDuration"
	}
	return ""
}
