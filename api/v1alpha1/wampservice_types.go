package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// WampServiceSpec declares the procedures of a service and how its instances share them.
// +kubebuilder:validation:XValidation:rule="!has(self.selection) || self.invoke == 'random' || self.invoke == 'roundrobin'",message="selection may only be set when invoke is random or roundrobin",fieldPath=".selection"
// +kubebuilder:validation:XValidation:rule="!has(self.failover) || !has(self.failover.prefer) || size(self.failover.prefer) == 0 || self.invoke == 'first' || self.invoke == 'last'",message="prefer may only be set when invoke is first or last",fieldPath=".failover.prefer"
// +kubebuilder:validation:XValidation:rule="!has(self.failover) || !has(self.failover.exclusive) || !self.failover.exclusive || self.invoke == 'single' || self.invoke == 'first' || self.invoke == 'last'",message="exclusive may only be set when invoke is single, first or last",fieldPath=".failover.exclusive"
// +kubebuilder:validation:XValidation:rule="!has(self.traffic) || self.invoke == 'random' || self.invoke == 'roundrobin' || self.traffic.all(t, t.percent == 0)",message="percent must be 0 when invoke is single, first or last",fieldPath=".traffic"
// +kubebuilder:validation:XValidation:rule="self.invoke == 'random' || self.invoke == 'roundrobin' || !has(self.outlierDetection) || !has(self.outlierDetection.errors) || size(self.outlierDetection.errors) == 0",message="outlierDetection.errors may only be set when invoke is random or roundrobin",fieldPath=".outlierDetection.errors"
// +kubebuilder:validation:XValidation:rule="self.invoke == 'random' || self.invoke == 'roundrobin' || self.procedures.all(p, !has(p.outlierDetection) || !has(p.outlierDetection.errors) || size(p.outlierDetection.errors) == 0)",message="outlierDetection.errors may only be set when invoke is random or roundrobin",fieldPath=".procedures"
type WampServiceSpec struct {
	// clusterRef names the WampCluster that serves the service.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampService"
	ClusterRef ClusterReference `json:"clusterRef"`
	// realm is the URI of the realm, as clients send it in HELLO; a WampRealm of the same cluster must declare it.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example realm1 or com.example.realm"
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="must not begin with 'wamp.', which is reserved; use another realm, for example realm1"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampService"
	Realm string `json:"realm"`
	// procedures selects the registrations that belong to the service. An entry can override settings of the service
	// for the procedures that it selects. If several entries set the same field, an exact entry wins, then the longest
	// prefix, and then a wildcard. From 1 to 2000 entries.
	// +required
	// +listType=map
	// +listMapKey=uri
	// +listMapKey=match
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2000
	Procedures []ServiceProcedure `json:"procedures"`
	// invoke is the invocation policy of all procedures. With single, first and last, one instance is active for all
	// procedures of the service: the only one, the one that registered first, or the one that registered last.
	// roundrobin sends calls to the instances in turn, and random to any of them. Defaults to first.
	// +optional
	// +kubebuilder:default=first
	Invoke InvocationPolicy `json:"invoke,omitempty"`
	// enforcement specifies what happens to a REGISTER that asks for another policy: Override applies the declared
	// one, Require refuses it.
	// +optional
	// +kubebuilder:default=Override
	Enforcement EnforcementPolicy `json:"enforcement,omitempty"`
	// rotation is the scope of the roundrobin rotation of each procedure. With Cluster, all routers share one rotation.
	// With Replica, each router has its own rotation over all callees, which saves a network hop. Ignored for other
	// policies.
	// +optional
	// +kubebuilder:default=Cluster
	Rotation RotationScope `json:"rotation,omitempty"`
	// selection chooses the callee of a call for the policies random and roundrobin. If unset, invoke alone decides.
	// +optional
	Selection *CalleeSelection `json:"selection,omitempty"`
	// outlierDetection temporarily ejects callees that fail consecutive calls. With single, first and last the whole
	// service moves to a standby. An empty object enables it with the defaults. If unset, no callee is ejected.
	// +optional
	OutlierDetection *OutlierDetection `json:"outlierDetection,omitempty"`
	// failover configures how a standby takes over. It is always enabled.
	// +optional
	// +kubebuilder:default={}
	Failover *ServiceFailover `json:"failover,omitempty"`
	// duringHandover selects what happens to open calls during a planned handover. Wait waits for them, up to
	// failover.finishWithin. Overlap lets them finish at the old instance with their old term, while the successor gets the
	// new calls and runs the job. Overlap applies even with failover.exclusive, and does not suit calls with fenced writes.
	// End ends them with wamp.error.canceled, which suits endless streams. If unset, Wait applies.
	// +optional
	DuringHandover HandoverPolicy `json:"duringHandover,omitempty"`
	// traffic assigns a percentage of the calls to each listed group of instances, for example to a canary. An instance
	// with 0 percent gets no new calls.
	// +optional
	Traffic Traffic `json:"traffic,omitempty"`
	// idempotent allows calls to be executed more than once. A call that is lost with its callee or router is sent
	// to the next callee instead of failing with wamp.error.canceled.
	// +optional
	Idempotent bool `json:"idempotent,omitempty"`
	// hold is how long a call waits while its procedure has no callee. After that, the call fails with
	// wamp.error.no_such_procedure. A duration from 0s to 5m.
	// +optional
	// +kubebuilder:default="10s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('5m')",message="must be a duration between 0s and 5m, for example 5s"
	Hold *metav1.Duration `json:"hold,omitempty"`
	// timeout is the maximum duration of a call, 1ms to 24h. It applies to calls that request no timeout or a longer
	// one. If unset, only the caller's timeout applies.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 30s"
	Timeout *metav1.Duration `json:"timeout,omitempty"`
	// latencyTarget is the time within which 99% of calls should be answered. It does not affect routing: routers
	// count slower calls for the WampProcedureSlow alert. A duration from 1ms to 24h. If unset, the alert is disabled.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 250ms"
	LatencyTarget *metav1.Duration `json:"latencyTarget,omitempty"`
	// concurrency is the maximum number of concurrent calls of each procedure per callee, from 1 to 1000000. Further
	// calls wait. If unset, only the callee's own limit applies.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000000",message="must be between 1 and 1000000"
	Concurrency *int32 `json:"concurrency,omitempty"`
	// instanceConcurrency is the maximum number of concurrent calls per session over all procedures of the service,
	// from 1 to 1000000. Further calls wait, and the procedures take turns. Mark a procedure that the service's own
	// handlers call as exempt. If unset, only concurrency applies.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000000",message="must be between 1 and 1000000"
	InstanceConcurrency *int32 `json:"instanceConcurrency,omitempty"`
	// queue keeps the callees useful under overload: it bounds the wait for a busy callee, and can let callers take
	// turns. An empty object bounds the wait to half of each call's timeout. If unset, a call waits until its timeout.
	// +optional
	Queue *CallQueue `json:"queue,omitempty"`
	// reroute lets every callee decline a call with wamp.error.unavailable, as if it had announced call_reroute. The
	// call then goes to another callee, so a handler must raise that error only before it has done any work.
	// +optional
	Reroute bool `json:"reroute,omitempty"`
	// standbys is the number of additional instances required for the Redundant condition, from 0 to 1000. It does
	// not affect routing. Ignored for invoke: single.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 1000",message="must be between 0 and 1000"
	Standbys *int32 `json:"standbys,omitempty"`
	// scalesToZero declares that no instance is needed, for example because an autoscaler starts one on demand. Without
	// instances, the WampService and its WampProcedures are then Ready, and neither wamp status nor an alert reports
	// their absence. While there are instances, standbys applies. It does not affect routing: set hold to let calls wait.
	// +optional
	ScalesToZero bool `json:"scalesToZero,omitempty"`
}

// ServiceProcedure selects procedures of a WampService, and overrides limits of the service for them.
// +kubebuilder:validation:XValidation:rule="self.match != 'exact' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example com.example.add; a pattern needs match: prefix or wildcard",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'prefix' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*[.]?$')",message="with match: prefix, must be the beginning of a URI, without white space and '#', for example com.example. (with the dot it matches whole components only)",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'wildcard' || self.uri.matches('^[^\\\\s#]+$')",message="with match: wildcard, must be a URI in which an empty component stands for any, without white space and '#', for example com..add",fieldPath=".uri"
type ServiceProcedure struct {
	// uri is the URI of a procedure, or a pattern, depending on match. At most 255 characters.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="must not begin with 'wamp.', which is reserved; use a domain of your own, for example com.example.add"
	URI string `json:"uri"`
	// match specifies which registrations the entry selects. exact selects the procedure uri. prefix selects every
	// procedure or registered pattern whose URI begins with uri. wildcard selects every procedure that matches uri,
	// where an empty component matches any value. It also selects a wildcard registration of uri itself.
	// +optional
	// +kubebuilder:default=exact
	Match MatchPolicy `json:"match,omitempty"`
	// optional marks the selected procedures as ones that a successor need not have. An instance without them can
	// become active, and its pod passes the readiness gate. Set it before a release that removes a procedure.
	// +optional
	Optional bool `json:"optional,omitempty"`
	// idempotent overrides spec.idempotent.
	// +optional
	Idempotent *bool `json:"idempotent,omitempty"`
	// duringHandover overrides spec.duringHandover.
	// +optional
	DuringHandover HandoverPolicy `json:"duringHandover,omitempty"`
	// hold overrides spec.hold.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('5m')",message="must be a duration between 0s and 5m, for example 5s"
	Hold *metav1.Duration `json:"hold,omitempty"`
	// timeout overrides spec.timeout.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 30s"
	Timeout *metav1.Duration `json:"timeout,omitempty"`
	// latencyTarget overrides spec.latencyTarget.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 250ms"
	LatencyTarget *metav1.Duration `json:"latencyTarget,omitempty"`
	// concurrency overrides spec.concurrency.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000000",message="must be between 1 and 1000000"
	Concurrency *int32 `json:"concurrency,omitempty"`
	// exempt excludes the selected procedures from spec.instanceConcurrency: their calls neither count toward that
	// limit nor wait for it.
	// +optional
	Exempt bool `json:"exempt,omitempty"`
	// queue overrides those fields of spec.queue that it sets.
	// +optional
	Queue *CallQueue `json:"queue,omitempty"`
	// reroute overrides spec.reroute.
	// +optional
	Reroute *bool `json:"reroute,omitempty"`
	// outlierDetection overrides spec.outlierDetection as a whole.
	// +optional
	OutlierDetection *OutlierDetection `json:"outlierDetection,omitempty"`
}

// ServiceFailover configures how a standby takes over a WampService. It has the same fields as Failover, with defaults
// that suit an active instance with a standby.
type ServiceFailover struct {
	// unreachableAfter ends the session of an instance, active or standby, whose host has not acknowledged TCP for
	// this long. An instance that is merely busy is not affected. A duration from 2s to 1h.
	// +optional
	// +kubebuilder:default="3s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('2s') && duration(self) <= duration('1h')",message="must be a duration between 2s and 1h, for example 3s"
	UnreachableAfter *metav1.Duration `json:"unreachableAfter,omitempty"`
	// unresponsiveAfter ends the session of an instance that has not answered pings for this long. It detects frozen
	// processes, and works behind proxies and sidecars. Set it higher than the longest time for which a handler blocks
	// the instance's process. A duration from 1s to 1h.
	// +optional
	// +kubebuilder:default="10s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('1h')",message="must be a duration between 1s and 1h, for example 10s"
	UnresponsiveAfter *metav1.Duration `json:"unresponsiveAfter,omitempty"`
	// maxAttempts is the maximum number of deliveries of a call to an idempotent procedure, including the first. From
	// 1 to 16.
	// +optional
	// +kubebuilder:default=3
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 16",message="must be between 1 and 16"
	MaxAttempts *int32 `json:"maxAttempts,omitempty"`
	// returnWithin is how long routers wait for a named instance to reconnect after its router has stopped or its token
	// has expired. If the instance reconnects in time, it stays active and keeps its selection keys. Its calls wait
	// meanwhile. After a crash, routers wait only for the lease. A duration from 0s to 5m. With 0s, routers do not wait.
	// +optional
	// +kubebuilder:default="5s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('5m')",message="must be a duration between 0s and 5m, for example 5s"
	ReturnWithin *metav1.Duration `json:"returnWithin,omitempty"`
	// prefer lists instances in the order in which they should be active; other instances come after them. '*' matches
	// any text, as in billing-east-*. An entry of the form instance@authid applies to that principal only. Requires
	// invoke first or last.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=512
	Prefer []string `json:"prefer,omitempty"`
	// failbackAfter is how long a preferred instance must be registered and healthy before it replaces the active
	// one. A duration from 0s to 720h.
	// +optional
	// +kubebuilder:default="30s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('720h')",message="must be a duration between 0s and 720h, for example 30s"
	FailbackAfter *metav1.Duration `json:"failbackAfter,omitempty"`
	// finishWithin is how long a planned handover waits for each open call of the active instance, and for its job. After
	// that time, most handovers proceed. A failback keeps waiting for calls, but not for the job, so finishWithin must
	// exceed the job's longest step. A switchover fails, unless only streams are open. A stream that is three times as
	// old as finishWithin counts as endless, and a switchover or drain ends it. See also duringHandover. A duration from
	// 100ms to 5m.
	// +optional
	// +kubebuilder:default="20s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('100ms') && duration(self) <= duration('5m')",message="must be a duration between 100ms and 5m, for example 20s"
	FinishWithin *metav1.Duration `json:"finishWithin,omitempty"`
	// leaseDuration is how long a lease for background work lasts unless its holder renews it. The holder is the active
	// instance or, with roundrobin and random, one of the instances. A successor waits until the lease is released or
	// has expired. A duration from 1s to 5m.
	// +optional
	// +kubebuilder:default="5s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('5m')",message="must be a duration between 1s and 5m, for example 5s"
	LeaseDuration *metav1.Duration `json:"leaseDuration,omitempty"`
	// exclusive guarantees that only one instance at a time gets calls, even during a network partition. With false,
	// take-over from a lost router is faster, and each side of a partition may have an active instance. Defaults to true
	// with invoke single, first or last, and cannot be true otherwise. It has no effect with partitionPolicy AllSides.
	// +optional
	Exclusive *bool `json:"exclusive,omitempty"`
}

// InstanceStatus is one instance of a WampService.
type InstanceStatus struct {
	CalleeStatus `json:",inline"`
	// procedures is the number of procedures of the service that the instance has registered.
	// +optional
	Procedures int32 `json:"procedures"`
	// lacks is the number of procedures that other instances serve and this instance has not registered. Optional
	// procedures do not count.
	// +optional
	Lacks int32 `json:"lacks,omitempty"`
	// lackedProcedures lists the URIs of the first five procedures counted in lacks, separated by spaces.
	// +optional
	LackedProcedures URIList `json:"lackedProcedures,omitempty"`
}

// WampServiceStatus is the observed state of a WampService. Individual calls and renewals of a lease do not update it.
type WampServiceStatus struct {
	// observedGeneration is the generation that this status is based on.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// procedures is the number of procedures that at least one instance has registered.
	// +optional
	Procedures int32 `json:"procedures"`
	// instances is the number of sessions that have registered a procedure of the service.
	// +optional
	Instances int32 `json:"instances"`
	// standbys is the number of instances that could take over: reachable, not drained, and with all procedures that
	// are served and not optional. With roundrobin and random it is the number of usable instances minus one.
	// +optional
	Standbys int32 `json:"standbys"`
	// activeInstance names the active instance: its instance name, else authid@address. It is "all" with roundrobin
	// and random, and "none" if no instance is active.
	// +optional
	ActiveInstance string `json:"activeInstance,omitempty"`
	// term is a number that grows each time an instance becomes active or, with roundrobin and random, is chosen to
	// hold the lease. An instance can use it as a fencing token.
	// +optional
	Term int64 `json:"term,omitempty"`
	// lease is Held while an instance has the lease for background work, and Recalled while a planned change
	// waits for its release. Unset if there is no lease.
	// +optional
	Lease LeaseState `json:"lease,omitempty"`
	// lastActiveChange is the latest change of the active instance.
	// +optional
	LastActiveChange *ActiveChange `json:"lastActiveChange,omitempty"`
	// missingProcedures lists up to 20 procedures that are expected, and that no instance which gets calls has
	// registered. A procedure is expected if spec.procedures names it exactly, or if a standby or a drained instance has
	// registered it, unless it is optional.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=20
	MissingProcedures []string `json:"missingProcedures,omitempty"`
	// instanceList lists the first 20 instances, in policy order.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=20
	InstanceList []InstanceStatus `json:"instanceList,omitempty"`
	// conditions are Accepted, Programmed, Available, Redundant, Stalled and Ready.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// WampService declares the invocation policy of all procedures of a service. With invoke single, first or last they
// have one active instance and fail over together. A WampProcedure can override settings such as the timeout for one of
// these procedures.
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=wamps,categories=wamp
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Realm",type=string,JSONPath=".spec.realm"
// +kubebuilder:printcolumn:name="Policy",type=string,JSONPath=".spec.invoke"
// +kubebuilder:printcolumn:name="Procedures",type=integer,JSONPath=".status.procedures"
// +kubebuilder:printcolumn:name="Active",type=string,JSONPath=".status.activeInstance"
// +kubebuilder:printcolumn:name="Standbys",type=integer,JSONPath=".status.standbys"
// +kubebuilder:printcolumn:name="Term",type=integer,JSONPath=".status.term"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=".status.conditions[?(@.type==\"Ready\")].status"
// +kubebuilder:printcolumn:name="Redundant",type=string,priority=1,JSONPath=".status.conditions[?(@.type==\"Redundant\")].status"
// +kubebuilder:printcolumn:name="Lease",type=string,priority=1,JSONPath=".status.lease"
// +kubebuilder:printcolumn:name="Cluster",type=string,priority=1,JSONPath=".spec.clusterRef.name"
// +kubebuilder:printcolumn:name="Reason",type=string,priority=1,JSONPath=".status.conditions[?(@.type==\"Ready\")].message"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=".metadata.creationTimestamp"
type WampService struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the WampService.
	// +required
	Spec WampServiceSpec `json:"spec"`
	// status is the most recently observed state of the WampService.
	// +optional
	// +kubebuilder:default={"observedGeneration":-1}
	Status WampServiceStatus `json:"status,omitempty,omitzero"`
}

// WampServiceList is a list of WampService.
// +kubebuilder:object:root=true
type WampServiceList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []WampService `json:"items"`
}

// ID returns the name by which routers report the service: namespace/name, or the name alone for a document
// without a namespace.
func (s *WampService) ID() string {
	if s.Namespace == "" {
		return s.Name
	}
	return s.Namespace + "/" + s.Name
}
