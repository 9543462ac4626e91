package services

import (
	"cmp"
	"slices"

	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// procedureKey identifies a registration.
type procedureKey struct {
	realm string
	match v1alpha1.MatchPolicy
	uri   string
}

// Index finds the service and the settings of a procedure. It is immutable and safe for concurrent use. A nil
// Index has no services.
type Index struct {
	realms     map[string]*entries
	procedures map[procedureKey]*v1alpha1.WampProcedure
}

// NewIndex returns the index of the services and procedures of a WampCluster. They must be free of conflicts; see
// [ConflictChecker].
func NewIndex(services []*v1alpha1.WampService, procedures []*v1alpha1.WampProcedure) *Index {
	index := &Index{
		realms:     map[string]*entries{},
		procedures: map[procedureKey]*v1alpha1.WampProcedure{},
	}
	for _, service := range services {
		addService(index.realms, service)
	}
	for _, p := range procedures {
		if index.realms[p.Spec.Realm] != nil {
			index.procedures[procedureKey{p.Spec.Realm, p.Spec.Match, p.Spec.URI}] = p
		}
	}
	return index
}

func addService(realms map[string]*entries, service *v1alpha1.WampService) {
	if realms[service.Spec.Realm] == nil {
		realms[service.Spec.Realm] = &entries{}
	}
	realms[service.Spec.Realm].add(service)
}

// Lookup returns the service that a registration belongs to, or nil, and the procedure's effective settings. Those are the
// service's settings, overridden by the matching entries of spec.procedures and then by the WampProcedure, if there is one.
// The result shares memory with these objects. The cost does not grow with the number of entries.
func (i *Index) Lookup(realm string, match v1alpha1.MatchPolicy, uri string) (*v1alpha1.WampService, v1alpha1.WampProcedureSpec) {
	if i == nil {
		return nil, v1alpha1.WampProcedureSpec{}
	}
	selecting := i.realms[realm].selecting(match, uri)
	if len(selecting) == 0 {
		return nil, v1alpha1.WampProcedureSpec{}
	}
	service := selecting[0].service
	spec := service.Spec.ProcedureSpec()
	spec.Match = match
	spec.URI = uri
	for _, entry := range selecting {
		override(&spec, entry.ServiceProcedure)
	}
	procedure := i.procedures[procedureKey{realm, match, uri}]
	if procedure != nil {
		applyProcedureSpec(&spec, &procedure.Spec)
	}
	return service, spec
}

// Optional reports whether an entry of spec.procedures with "optional: true" selects the registration. An instance can take
// over without having registered such a procedure. Optional costs as much as Lookup.
func (i *Index) Optional(realm string, match v1alpha1.MatchPolicy, uri string) bool {
	if i == nil {
		return false
	}
	return slices.ContainsFunc(i.realms[realm].selecting(match, uri), func(e entry) bool { return e.Optional })
}

// InstanceConcurrency returns the limit on an instance's open calls across all procedures of the registration's service. It
// returns 0 if there is none, or if an entry with "exempt: true" selects the registration. It costs as much as Lookup.
func (i *Index) InstanceConcurrency(realm string, match v1alpha1.MatchPolicy, uri string) int {
	if i == nil {
		return 0
	}
	selecting := i.realms[realm].selecting(match, uri)
	if len(selecting) == 0 || slices.ContainsFunc(selecting, func(e entry) bool { return e.Exempt }) {
		return 0
	}
	return int(ptr.Deref(selecting[0].service.Spec.InstanceConcurrency, 0))
}

// override copies the fields that an entry of spec.procedures sets into spec.
func override(spec *v1alpha1.WampProcedureSpec, entry *v1alpha1.ServiceProcedure) {
	spec.Idempotent = cmp.Or(entry.Idempotent, spec.Idempotent)
	spec.DuringHandover = cmp.Or(entry.DuringHandover, spec.DuringHandover)
	spec.Hold = cmp.Or(entry.Hold, spec.Hold)
	spec.Timeout = cmp.Or(entry.Timeout, spec.Timeout)
	spec.LatencyTarget = cmp.Or(entry.LatencyTarget, spec.LatencyTarget)
	spec.Concurrency = cmp.Or(entry.Concurrency, spec.Concurrency)
	spec.Queue = mergeQueues(entry.Queue, spec.Queue)
	spec.Reroute = cmp.Or(entry.Reroute, spec.Reroute)
	spec.OutlierDetection = cmp.Or(entry.OutlierDetection, spec.OutlierDetection)
}

// mergeQueues returns the queue settings in base, overridden by the fields that are set in the first argument. So a
// procedure with its own queue timeout keeps the fairness setting of its service. Both arguments may be nil.
func mergeQueues(over, base *v1alpha1.CallQueue) *v1alpha1.CallQueue {
	if over == nil || base == nil {
		return cmp.Or(over, base)
	}
	return &v1alpha1.CallQueue{
		Timeout:  cmp.Or(over.Timeout, base.Timeout),
		Fairness: cmp.Or(over.Fairness, base.Fairness),
		Share:    cmp.Or(over.Share, base.Share),
	}
}

// applyProcedureSpec overrides a service's settings in spec with those of a WampProcedure. The API server fills in defaults,
// so a field with its default value is treated as unset.
func applyProcedureSpec(spec, by *v1alpha1.WampProcedureSpec) {
	spec.Idempotent = cmp.Or(by.Idempotent, spec.Idempotent)
	spec.DuringHandover = cmp.Or(by.DuringHandover, spec.DuringHandover)
	spec.Hold = cmp.Or(by.Hold, spec.Hold)
	spec.Timeout = cmp.Or(by.Timeout, spec.Timeout)
	spec.LatencyTarget = cmp.Or(by.LatencyTarget, spec.LatencyTarget)
	spec.Concurrency = cmp.Or(by.Concurrency, spec.Concurrency)
	spec.Queue = mergeQueues(by.Queue, spec.Queue)
	spec.Reroute = cmp.Or(by.Reroute, spec.Reroute)
	spec.ScalesToZero = spec.ScalesToZero || by.ScalesToZero
	spec.Selection = cmp.Or(by.Selection, spec.Selection)
	spec.OutlierDetection = cmp.Or(by.OutlierDetection, spec.OutlierDetection)
	if by.Enforcement == v1alpha1.EnforceOverride {
		spec.Enforcement = by.Enforcement
	}
	if by.Rotation == v1alpha1.RotationReplica {
		spec.Rotation = by.Rotation
	}
	if by.Failover != nil && by.Failover.MaxAttempts != nil {
		// Safe to modify: ProcedureSpec allocated spec.Failover for this lookup.
		spec.Failover.MaxAttempts = by.Failover.MaxAttempts
	}
}
