package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// WampProcedureSpec declares how a procedure is shared between its callees.
// +kubebuilder:validation:XValidation:rule="self.match != 'exact' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example com.example.add; a pattern needs match: prefix or wildcard",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'prefix' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*[.]?$')",message="with match: prefix, must be the beginning of a URI, without white space and '#', for example com.example. (with the dot it matches whole components only)",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'wildcard' || self.uri.matches('^[^\\\\s#]+$')",message="with match: wildcard, must be a URI in which an empty component stands for any, without white space and '#', for example com..add",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="!has(self.selection) || self.invoke == 'random' || self.invoke == 'roundrobin'",message="selection may only be set when invoke is random or roundrobin",fieldPath=".selection"
// +kubebuilder:validation:XValidation:rule="!has(self.http) || self.invoke == 'random' || self.invoke == 'roundrobin'",message="http may only be set when invoke is random or roundrobin",fieldPath=".http"
// +kubebuilder:validation:XValidation:rule="!has(self.failover) || !has(self.failover.prefer) || size(self.failover.prefer) == 0 || self.invoke == 'first' || self.invoke == 'last'",message="prefer may only be set when invoke is first or last",fieldPath=".failover.prefer"
// +kubebuilder:validation:XValidation:rule="!has(self.failover) || !has(self.failover.exclusive) || !self.failover.exclusive || self.invoke == 'single' || self.invoke == 'first' || self.invoke == 'last'",message="exclusive may only be set when invoke is single, first or last",fieldPath=".failover.exclusive"
// +kubebuilder:validation:XValidation:rule="!has(self.duringHandover) || has(self.failover)",message="duringHandover may only be set together with failover",fieldPath=".duringHandover"
// +kubebuilder:validation:XValidation:rule="!has(self.traffic) || self.invoke == 'random' || self.invoke == 'roundrobin' || self.traffic.all(t, t.percent == 0)",message="percent must be 0 when invoke is single, first or last",fieldPath=".traffic"
// +kubebuilder:validation:XValidation:rule="!has(self.traffic) || !has(self.http)",message="traffic may not be set together with http",fieldPath=".traffic"
// +kubebuilder:validation:XValidation:rule="self.invoke == 'random' || self.invoke == 'roundrobin' || !has(self.outlierDetection) || !has(self.outlierDetection.errors) || size(self.outlierDetection.errors) == 0",message="outlierDetection.errors may only be set when invoke is random or roundrobin",fieldPath=".outlierDetection.errors"
type WampProcedureSpec struct {
	// clusterRef names the WampCluster that serves the procedure.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampProcedure"
	ClusterRef ClusterReference `json:"clusterRef"`
	// realm is the URI of the realm, as clients send it in HELLO; a WampRealm of the same cluster must declare it.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example realm1 or com.example.realm"
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="must not begin with 'wamp.', which is reserved; use another realm, for example realm1"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampProcedure"
	Realm string `json:"realm"`
	// uri is the URI of the procedure, or a pattern, depending on match. At most 255 characters.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="must not begin with 'wamp.', which is reserved; use a domain of your own, for example com.example.add"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampProcedure"
	URI string `json:"uri"`
	// match specifies how uri is compared with the URI of a call. prefix compares by character: "com.example" also
	// matches com.examples.add, and "com.example." does not. With wildcard, an empty component matches any value, as
	// in "com..add". A call goes to the exact procedure if there is one, else to the longest prefix, else to a
	// wildcard. The same uri with another match is another procedure.
	// +optional
	// +kubebuilder:default=exact
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampProcedure"
	Match MatchPolicy `json:"match,omitempty"`
	// invoke is the invocation policy: which callee gets a call. single allows one callee, and refuses a second. first
	// sends all calls to the callee that registered first, and last to the one that registered last; the others stand
	// by. roundrobin sends calls to the callees in turn, whichever router the caller is connected to. random picks any
	// callee with equal probability. Defaults to single.
	// +optional
	// +kubebuilder:default=single
	Invoke InvocationPolicy `json:"invoke,omitempty"`
	// enforcement specifies what happens to a REGISTER that asks for another policy: Require refuses it, Override
	// applies the declared one.
	// +optional
	// +kubebuilder:default=Require
	Enforcement EnforcementPolicy `json:"enforcement,omitempty"`
	// rotation is the scope of a roundrobin rotation. With Cluster, all routers share one rotation. With Replica, each
	// router has its own rotation over all callees, which saves a network hop. Ignored for other policies.
	// +optional
	// +kubebuilder:default=Cluster
	Rotation RotationScope `json:"rotation,omitempty"`
	// selection chooses the callee of a call for the policies random and roundrobin. It requires no change to clients.
	// If unset, invoke alone decides.
	// +optional
	Selection *CalleeSelection `json:"selection,omitempty"`
	// outlierDetection temporarily ejects callees that fail consecutive calls, with any policy and selection. An empty
	// object enables it with the defaults. If unset, no callee is ejected.
	// +optional
	OutlierDetection *OutlierDetection `json:"outlierDetection,omitempty"`
	// failover configures how a standby takes over. An empty object enables it with the defaults.
	// +optional
	Failover *Failover `json:"failover,omitempty"`
	// duringHandover selects what happens to open calls during a planned handover. Wait waits for them, up to
	// failover.finishWithin. Overlap lets them finish at the old instance with their old term, while the successor gets the
	// new calls and runs the job. Overlap applies even with failover.exclusive, and does not suit calls with fenced writes.
	// End ends them with wamp.error.canceled, which suits endless streams. If unset, Wait applies. It needs failover.
	// +optional
	DuringHandover HandoverPolicy `json:"duringHandover,omitempty"`
	// traffic assigns a percentage of the calls to each listed group of instances, for example to a canary. An instance
	// with 0 percent gets no new calls.
	// +optional
	Traffic *Traffic `json:"traffic,omitempty"`
	// idempotent allows a call to be executed more than once. A call that is lost with its callee or router is sent to
	// the next callee instead of failing with wamp.error.canceled. Progressive calls, and calls that have delivered a
	// progressive result, are not sent again. Defaults to false, or inside a WampService to the service's value.
	// +optional
	Idempotent *bool `json:"idempotent,omitempty"`
	// hold is how long a call waits while the procedure has no callee, for example while the only one restarts. After
	// that, the call fails with wamp.error.no_such_procedure. A duration from 0s to 5m; with 0s, calls do not wait.
	// Defaults to 10s, or inside a WampService to the service's value.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('5m')",message="must be a duration between 0s and 5m, for example 5s"
	Hold *metav1.Duration `json:"hold,omitempty"`
	// timeout is the maximum duration of a call, 1ms to 24h. It applies to calls that request no timeout or a longer
	// one. On expiry the caller gets wamp.error.timeout and the callee is interrupted. Each progressive result resets
	// it. If unset, only the caller's timeout applies.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 30s"
	Timeout *metav1.Duration `json:"timeout,omitempty"`
	// latencyTarget is the time within which 99% of calls should be answered. It does not affect routing: routers
	// count slower calls, and the WampProcedureSlow alert fires when they exceed 1%. A duration from 1ms to 24h. If
	// unset, the alert is disabled.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="must be a duration between 1ms and 24h, for example 250ms"
	LatencyTarget *metav1.Duration `json:"latencyTarget,omitempty"`
	// concurrency is the maximum number of concurrent calls per callee, from 1 to 1000000. A callee may register with
	// a lower limit. Further calls wait. If unset, only the callee's own limit applies.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000000",message="must be between 1 and 1000000"
	Concurrency *int32 `json:"concurrency,omitempty"`
	// queue keeps the callees useful under overload: it bounds the wait for a busy callee, and can let callers take
	// turns. An empty object bounds the wait to half of each call's timeout. If unset, a call waits until its timeout.
	// +optional
	Queue *CallQueue `json:"queue,omitempty"`
	// reroute lets every callee decline a call with wamp.error.unavailable, as if it had announced call_reroute. The
	// call then goes to another callee, so a handler must raise that error only before it has done any work. Defaults to
	// false, or inside a WampService to the service's value.
	// +optional
	Reroute *bool `json:"reroute,omitempty"`
	// standbys is the number of additional callees required for the Redundant condition, from 0 to 1000. It does not
	// affect routing. Ignored for invoke: single, where Redundant is True with the reason SingleCallee.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 1000",message="must be between 0 and 1000"
	Standbys *int32 `json:"standbys,omitempty"`
	// scalesToZero declares that no callee is needed, for example because an autoscaler starts one on demand. Without
	// callees, the WampProcedure is then Ready, and neither wamp status nor an alert reports their absence. While there
	// are callees, standbys applies. It does not affect routing: set hold to let calls wait. Ignored with http.
	// +optional
	ScalesToZero bool `json:"scalesToZero,omitempty"`
	// http makes an HTTP service answer the calls. Every router registers as a callee for it, so invoke must be random
	// or roundrobin. Unless selection is set, the caller's router sends the request. The WampProcedure must be in the
	// namespace of its WampRealm.
	// +optional
	HTTP *HTTPService `json:"http,omitempty"`
}

// CalleeSelection is a rule by which the callee of a call is chosen.
// +kubebuilder:validation:XValidation:rule="!has(self.key) || self.by == 'Key'",message="key may only be set when by is Key",fieldPath=".key"
// +kubebuilder:validation:XValidation:rule="!has(self.whenBusy) || self.by == 'Key'",message="whenBusy may only be set when by is Key",fieldPath=".whenBusy"
type CalleeSelection struct {
	// by is the selection rule. Key sends calls with the same key to the same callee, from every router. LocalFirst
	// prefers callees at the caller's router that are below their concurrency, which saves a network hop. LeastBusy
	// chooses the callee with the fewest open calls relative to its concurrency, across all routers. If all callees
	// are at their concurrency, calls wait for the first one that becomes free.
	// +required
	By SelectionRule `json:"by"`
	// key names the argument that is the key of a call. The option rkey of a CALL takes precedence. A key is a string,
	// a number, a boolean or binary data; a call without one goes to the callee that invoke chooses.
	// +optional
	Key *CallKey `json:"key,omitempty"`
	// whenBusy applies to a call whose key belongs to a callee that is at its concurrency. With Spill, the default,
	// another callee takes the call. With Wait, the call waits until the key's callee is free.
	// +optional
	WhenBusy BusyKeyPolicy `json:"whenBusy,omitempty"`
}

// CallKey names an argument of a call.
// +kubebuilder:validation:XValidation:rule="has(self.argument) != has(self.keyword)",message="exactly one of argument and keyword must be set"
type CallKey struct {
	// argument is the index of a positional argument, from 0 to 99.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 99",message="must be between 0 and 99"
	Argument *int32 `json:"argument,omitempty"`
	// keyword is the name of a keyword argument.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=255
	Keyword string `json:"keyword,omitempty"`
}

// MaxListedCallees is the maximum length of a WampProcedure's status.calleeList. status.callees still counts all callees.
const MaxListedCallees = 20

// CalleeStatus describes one callee of a procedure.
type CalleeStatus struct {
	// replica is the router pod that the callee is connected to.
	Replica string `json:"replica"`
	// session is the id of the callee's WAMP session.
	Session int64 `json:"session"`
	// stamp orders the callees. It is the approximate registration time, in microseconds since the Unix epoch.
	Stamp int64 `json:"stamp"`
	// ejectedUntil is when the callee's ejection by outlierDetection ends.
	// +optional
	EjectedUntil *metav1.Time `json:"ejectedUntil,omitempty"`
	// instance is the name of the callee, if it has one; see failover.
	// +optional
	Instance string `json:"instance,omitempty"`
	// authid is the authid of the callee's session.
	// +optional
	AuthID string `json:"authid,omitempty"`
	// address is the remote address of the callee's connection.
	// +optional
	Address string `json:"address,omitempty"`
	// unreachable is true while the callee's host does not acknowledge TCP, or its process is frozen.
	// +optional
	Unreachable bool `json:"unreachable,omitempty"`
	// away is true while routers wait for the callee to reconnect; see failover.returnWithin.
	// +optional
	Away bool `json:"away,omitempty"`
	// drained is true while the callee gets no new calls because its entry in traffic has percent 0.
	// +optional
	Drained bool `json:"drained,omitempty"`
}

// WampProcedureStatus is the observed state of a WampProcedure. Individual calls do not update it.
type WampProcedureStatus struct {
	// observedGeneration is the generation that this status is based on.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// service is the name of the WampService that the procedure belongs to, and whose policy and failover it has.
	// +optional
	Service string `json:"service,omitempty"`
	// registration is the registration id, which is the same on every router. Unset if there is no callee.
	// +optional
	Registration int64 `json:"registration,omitempty"`
	// callees is the number of callees.
	// +optional
	Callees int32 `json:"callees"`
	// ejectedCallees is the number of callees that outlierDetection has ejected.
	// +optional
	EjectedCallees int32 `json:"ejectedCallees,omitempty"`
	// unreachableCallees is the number of callees whose host or process does not respond.
	// +optional
	UnreachableCallees int32 `json:"unreachableCallees,omitempty"`
	// activeCallee is the callee that gets the calls with single, first and last, written as its router and session id
	// with a slash between them. It is "all" with roundrobin and random, and "none" if there is no callee.
	// +optional
	ActiveCallee string `json:"activeCallee,omitempty"`
	// activeInstance names the active callee: its instance, else authid@address. It is "all" or "none" in the same
	// cases as activeCallee.
	// +optional
	ActiveInstance string `json:"activeInstance,omitempty"`
	// activeName is activeInstance, with activePod in place of authid@address if that pod is known.
	// +optional
	ActiveName string `json:"activeName,omitempty"`
	// activePod is the pod from which the active callee connects, if that pod is in the namespace of the WampProcedure.
	// +optional
	ActivePod string `json:"activePod,omitempty"`
	// term is a number that grows each time a callee becomes active, if the procedure has failover. A callee can use
	// it as a fencing token.
	// +optional
	Term int64 `json:"term,omitempty"`
	// lastActiveChange is the latest change of the active callee.
	// +optional
	LastActiveChange *ActiveChange `json:"lastActiveChange,omitempty"`
	// calleeList lists the first 20 callees, in policy order.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=20
	CalleeList []CalleeStatus `json:"calleeList,omitempty"`
	// conditions are Accepted, Programmed, Available, Redundant, Stalled and Ready; with spec.http also
	// ResolvedRefs.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// WampProcedure declares the URI and the invocation policy of a procedure for all routers of a WampCluster. If it
// is deleted, callees stay registered, and the policy under which the oldest of them registered applies.
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=wampp,categories=wamp
// +kubebuilder:subresource:status
// +kubebuilder:selectablefield:JSONPath=".spec.uri"
// +kubebuilder:printcolumn:name="Realm",type=string,JSONPath=".spec.realm"
// +kubebuilder:printcolumn:name="URI",type=string,JSONPath=".spec.uri"
// +kubebuilder:printcolumn:name="Policy",type=string,JSONPath=".spec.invoke"
// +kubebuilder:printcolumn:name="Callees",type=integer,JSONPath=".status.callees"
// +kubebuilder:printcolumn:name="Active",type=string,JSONPath=".status.activeCallee"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=".status.conditions[?(@.type==\"Ready\")].status"
// +kubebuilder:printcolumn:name="Instance",type=string,JSONPath=".status.activeName"
// +kubebuilder:printcolumn:name="Redundant",type=string,priority=1,JSONPath=".status.conditions[?(@.type==\"Redundant\")].status"
// +kubebuilder:printcolumn:name="Match",type=string,priority=1,JSONPath=".spec.match"
// +kubebuilder:printcolumn:name="Cluster",type=string,priority=1,JSONPath=".spec.clusterRef.name"
// +kubebuilder:printcolumn:name="Pod",type=string,priority=1,JSONPath=".status.activePod"
// +kubebuilder:printcolumn:name="Reason",type=string,priority=1,JSONPath=".status.conditions[?(@.type==\"Ready\")].message"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=".metadata.creationTimestamp"
type WampProcedure struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the WampProcedure.
	// +required
	Spec WampProcedureSpec `json:"spec"`
	// status is the most recently observed state of the WampProcedure.
	// +optional
	// +kubebuilder:default={"observedGeneration":-1}
	Status WampProcedureStatus `json:"status,omitempty,omitzero"`
}

// WampProcedureList is a list of WampProcedure.
// +kubebuilder:object:root=true
type WampProcedureList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []WampProcedure `json:"items"`
}
