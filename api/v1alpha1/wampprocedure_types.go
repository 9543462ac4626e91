package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// WampProcedureSpec declares how a procedure is shared between its callees.
// +kubebuilder:validation:XValidation:rule="self.match != 'exact' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="write a URI of components with one dot between them, without white space and '#', for example com.example.add",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'prefix' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*[.]?$')",message="with match: prefix write the beginning of a URI, without white space and '#', for example com.example. (with the dot it matches whole components only)",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'wildcard' || self.uri.matches('^[^\\\\s#]+$')",message="with match: wildcard write a URI in which an empty component stands for any, without white space and '#', for example com..add",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="!has(self.selection) || self.invoke == 'random' || self.invoke == 'roundrobin'",message="selection needs invoke: random or roundrobin, which leave the choice of the callee open",fieldPath=".selection"
// +kubebuilder:validation:XValidation:rule="!has(self.http) || self.invoke == 'random' || self.invoke == 'roundrobin'",message="http needs invoke: random or roundrobin, since every router is a callee",fieldPath=".http"
// +kubebuilder:validation:XValidation:rule="!has(self.failover) || !has(self.failover.prefer) || size(self.failover.prefer) == 0 || self.invoke == 'first' || self.invoke == 'last'",message="prefer needs invoke: first or last, which have standbys",fieldPath=".failover.prefer"
// +kubebuilder:validation:XValidation:rule="!has(self.failover) || !has(self.failover.exclusive) || !self.failover.exclusive || self.invoke == 'single' || self.invoke == 'first' || self.invoke == 'last'",message="exclusive needs invoke: single, first or last, which have one active callee",fieldPath=".failover.exclusive"
type WampProcedureSpec struct {
	// clusterRef names the WampCluster that serves the procedure.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterRef cannot be changed: delete this WampProcedure and create it anew with the other cluster"
	ClusterRef ClusterReference `json:"clusterRef"`
	// realm is the URI of the realm, as clients write it in HELLO; a WampRealm of the same
	// cluster has to declare it.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="write a URI of components with one dot between them, without white space and '#', for example realm1 or com.example.realm"
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="URIs that begin with 'wamp.' belong to the protocol: choose another realm, for example realm1"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="realm cannot be changed: delete this WampProcedure and create it anew with the other realm"
	Realm string `json:"realm"`
	// uri of the procedure, or the pattern that match says it is. At most 255 characters.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="URIs that begin with 'wamp.' belong to the protocol: begin with a domain of your own, for example com.example.add"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="uri cannot be changed: delete this WampProcedure and create it anew with the other uri"
	URI string `json:"uri"`
	// match says how the uri is matched with that of a call: exact; prefix, character by
	// character, so that "com.example" also matches com.examples.add and "com.example." does
	// not; or wildcard, in which an empty component stands for any one, as in "com..add". A call
	// goes to the exact procedure if there is one, else to the longest prefix, else to a
	// wildcard. The same uri with another match is another procedure.
	// +optional
	// +kubebuilder:default=exact
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="match cannot be changed: delete this WampProcedure and create it anew with the other match"
	Match MatchPolicy `json:"match,omitempty"`
	// invoke is the invocation policy: which callee gets a call.
	// +optional
	// +kubebuilder:default=single
	Invoke InvocationPolicy `json:"invoke,omitempty"`
	// enforcement says what happens to a REGISTER that asks for another policy: Require refuses
	// it, Override applies the declared one.
	// +optional
	// +kubebuilder:default=Require
	Enforcement EnforcementPolicy `json:"enforcement,omitempty"`
	// rotation says how far a roundrobin rotation reaches: Cluster is one rotation for all
	// replicas, exact in itself; with Replica each replica has a rotation of its own over all
	// callees, which saves a call the way over the replica that deals the turns. Other policies
	// are not affected.
	// +optional
	// +kubebuilder:default=Cluster
	Rotation RotationScope `json:"rotation,omitempty"`
	// selection chooses the callee of a call. It applies to the policies random and roundrobin. Callees
	// and callers need no change. Without it, invoke alone decides, as in routers that do not know this
	// field.
	// +optional
	Selection *CalleeSelection `json:"selection,omitempty"`
	// outlierDetection ejects callees that fail one call after another. Calls go to the other callees
	// then, with every policy and selection. outlierDetection: {} has the defaults. Without it, no callee
	// is ejected.
	// +optional
	OutlierDetection *OutlierDetection `json:"outlierDetection,omitempty"`
	// failover configures how a standby takes over. failover: {} has the defaults.
	// +optional
	Failover *Failover `json:"failover,omitempty"`
	// idempotent says that the procedure may be called twice for one call: when a callee, or its
	// replica, is lost with the call, the call is sent to the next callee instead of being
	// answered with wamp.error.canceled. Progressive calls are not sent again, nor is a call of
	// which a progressive result has been passed on.
	// +optional
	Idempotent bool `json:"idempotent,omitempty"`
	// hold is how long a call waits while the procedure has no callee, so that the restart of the
	// only callee loses no call; after that the call is answered with
	// wamp.error.no_such_procedure. A duration from 0s to 5m; absent or 0s, calls do not wait.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('5m')",message="write a duration from 0s to 5m, for example 5s"
	Hold *metav1.Duration `json:"hold,omitempty"`
	// timeout is how long a call of the procedure may take: a call that asks for no timeout, or for a
	// longer one, gets this one. When it is over the caller gets wamp.error.timeout and the callee is
	// told to stop. With progressive results it counts from one to the next. A duration from 1ms to
	// 24h; absent, calls have the timeout that they ask for.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="write a duration from 1ms to 24h, for example 30s"
	Timeout *metav1.Duration `json:"timeout,omitempty"`
	// latencyTarget is the time within which 99 % of the calls should be answered. It affects no call:
	// routers count the calls that take longer, and an alert fires when they are more than 1 %. A
	// duration from 1ms to 24h; absent, there is no such alert.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1ms') && duration(self) <= duration('24h')",message="write a duration from 1ms to 24h, for example 250ms"
	LatencyTarget *metav1.Duration `json:"latencyTarget,omitempty"`
	// concurrency is how many calls a callee has at once at most, whichever callers they come from; a
	// callee that registers with a smaller one keeps its own. Calls beyond what all callees may have
	// wait, and their senders with them. From 1 to 1000000; absent, callees decide.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000000",message="write a number of calls from 1 to 1000000"
	Concurrency *int32 `json:"concurrency,omitempty"`
	// standbys is how many callees besides the first make the procedure redundant; it decides
	// the condition Redundant and nothing else. With invoke: single, which has no standbys, it is not
	// looked at, and Redundant holds with the reason SingleCallee. From 0 to 1000.
	// +optional
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 1000",message="write a number of standbys from 0 to 1000"
	Standbys *int32 `json:"standbys,omitempty"`
	// http makes an HTTP service answer the calls. Every router registers as a callee for it, so invoke has
	// to be random or roundrobin; without selection the caller's router sends the request. The WampProcedure
	// has to be in the namespace of its WampRealm.
	// +optional
	HTTP *HTTPService `json:"http,omitempty"`
}

// CalleeSelection is a rule by which the callee of a call is chosen.
// +kubebuilder:validation:XValidation:rule="!has(self.key) || self.by == 'Key'",message="key needs by: Key",fieldPath=".key"
// +kubebuilder:validation:XValidation:rule="!has(self.whenBusy) || self.by == 'Key'",message="whenBusy needs by: Key",fieldPath=".whenBusy"
type CalleeSelection struct {
	// by names the rule. Key: calls with the same key go to the same callee, whichever router the caller
	// is connected to. LocalFirst: a callee that is connected to the caller's router gets the call, and
	// others when there is none with room; that saves a hop. LeastBusy:
	// the callee with the fewest open calls for its concurrency, counted over the callers of all routers.
	// When each callee has as many as its concurrency allows, calls wait in one queue for the whole
	// cluster, and the first callee with room gets the next.
	// +required
	By SelectionRule `json:"by"`
	// key names the argument that is the key of a call. The option rkey of a CALL goes before it. A key
	// is a string, a number, a boolean or binary data; a call without one goes to the callee that invoke
	// chooses.
	// +optional
	Key *CallKey `json:"key,omitempty"`
	// whenBusy applies to a call whose key belongs to a callee that is at its concurrency. Spill, the
	// default, sends it to the next callee for that key. With Wait it waits for its own callee.
	// +optional
	WhenBusy BusyKeyPolicy `json:"whenBusy,omitempty"`
}

// CallKey names an argument of a call.
// +kubebuilder:validation:XValidation:rule="has(self.argument) != has(self.keyword)",message="write either argument or keyword"
type CallKey struct {
	// argument is the place of a positional argument, from 0 to 99.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 99",message="write the place of an argument from 0, the first, to 99"
	Argument *int32 `json:"argument,omitempty"`
	// keyword is the name of a keyword argument.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=255
	Keyword string `json:"keyword,omitempty"`
}

// MaxListedCallees is how many callees the status of a WampProcedure lists; the number in
// callees counts all.
const MaxListedCallees = 20

// CalleeStatus is one callee, in the order in which the invocation policy sees it.
type CalleeStatus struct {
	// replica is the router pod that the callee is connected to.
	Replica string `json:"replica"`
	// session is the id of the callee's WAMP session.
	Session int64 `json:"session"`
	// stamp orders the callees: about the microseconds since 1970 at which it registered.
	Stamp int64 `json:"stamp"`
	// ejectedUntil is when the callee gets calls again that outlierDetection has ejected.
	// +optional
	EjectedUntil *metav1.Time `json:"ejectedUntil,omitempty"`
	// instance is the name of the callee, if it has one; see failover.
	// +optional
	Instance string `json:"instance,omitempty"`
	// authid is that of the callee's session.
	// +optional
	AuthID string `json:"authid,omitempty"`
	// address is where the callee connected from.
	// +optional
	Address string `json:"address,omitempty"`
	// unreachable is true while the callee's host does not acknowledge TCP.
	// +optional
	Unreachable bool `json:"unreachable,omitempty"`
	// away is true while the callee's place is kept for failover.returnWithin.
	// +optional
	Away bool `json:"away,omitempty"`
}

// WampProcedureStatus says what the routers know of the procedure. It is written when something
// changed in it, never for a call.
type WampProcedureStatus struct {
	// observedGeneration is the generation that this status speaks of.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// registration is the id of the registration, the same on every router; absent when
	// nobody has registered the procedure.
	// +optional
	Registration int64 `json:"registration,omitempty"`
	// callees is the number of callees.
	// +optional
	Callees int32 `json:"callees"`
	// ejectedCallees is the number of callees that outlierDetection has ejected.
	// +optional
	EjectedCallees int32 `json:"ejectedCallees,omitempty"`
	// unreachableCallees is the number of callees whose host does not acknowledge TCP.
	// +optional
	UnreachableCallees int32 `json:"unreachableCallees,omitempty"`
	// activeCallee is the callee that gets the calls, as replica/session, where the policy
	// chooses one (single, first, last); "all" where it shares them (roundrobin, random);
	// "none" when there is no callee.
	// +optional
	ActiveCallee string `json:"activeCallee,omitempty"`
	// activeInstance names the active callee: its instance, else authid@address. It is "all" or "none"
	// where activeCallee is.
	// +optional
	ActiveInstance string `json:"activeInstance,omitempty"`
	// term identifies the activation of the active callee of a procedure with failover. With
	// failover.exclusive it only grows.
	// +optional
	Term int64 `json:"term,omitempty"`
	// lastActiveChange is the latest change of the active callee.
	// +optional
	LastActiveChange *ActiveChange `json:"lastActiveChange,omitempty"`
	// calleeList has the first 20 callees in the order of the list.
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

// WampProcedure declares a procedure of a realm: its URI and its invocation policy, for all
// routers of a WampCluster as one dealer. Deleting it kicks nobody off: callees stay registered
// under the policy they have.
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
// +kubebuilder:printcolumn:name="Instance",type=string,JSONPath=".status.activeInstance"
// +kubebuilder:printcolumn:name="Redundant",type=string,priority=1,JSONPath=".status.conditions[?(@.type==\"Redundant\")].status"
// +kubebuilder:printcolumn:name="Match",type=string,priority=1,JSONPath=".spec.match"
// +kubebuilder:printcolumn:name="Cluster",type=string,priority=1,JSONPath=".spec.clusterRef.name"
// +kubebuilder:printcolumn:name="Reason",type=string,priority=1,JSONPath=".status.conditions[?(@.type==\"Ready\")].message"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=".metadata.creationTimestamp"
type WampProcedure struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// +required
	Spec WampProcedureSpec `json:"spec"`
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
