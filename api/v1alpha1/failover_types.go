package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Failover configures how a standby takes over from the active callee. With invoke single, first or last, the active
// callee stays active until it fails or a change is requested. In a planned change, it finishes its calls before the
// next callee becomes active.
//
// The instance name of a callee is the pod name in its ServiceAccount token. Without a token, the name is taken from
// authextra.instance in HELLO, or else from the parameter instance in the URL.
type Failover struct {
	// unreachableAfter ends the session of a callee, active or standby, whose host has not acknowledged TCP for this
	// long. A callee that is merely busy is not affected. A duration from 2s to 1h. Without failover, the open calls of
	// such a callee end after 10s, if another callee has or asks for its procedure.
	// +optional
	// +kubebuilder:default="3s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('2s') && duration(self) <= duration('1h')",message="must be a duration between 2s and 1h, for example 3s"
	UnreachableAfter *metav1.Duration `json:"unreachableAfter,omitempty"`
	// unresponsiveAfter ends the session of a callee that has not answered pings for this long. It detects frozen
	// processes, and works behind proxies and sidecars. Set it higher than the longest time for which a handler blocks
	// the callee's process. A duration from 1s to 1h. If unset, an active callee is disconnected after 10s, but only if
	// it has a standby, and a worker's open idempotent calls are sent to another one too. A pool skips a worker after 2s
	// in any case.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('1h')",message="must be a duration between 1s and 1h, for example 10s"
	UnresponsiveAfter *metav1.Duration `json:"unresponsiveAfter,omitempty"`
	// maxAttempts is the maximum number of deliveries of a call to an idempotent procedure, including the first. From
	// 1 to 16. Defaults to 16.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 16",message="must be between 1 and 16"
	MaxAttempts *int32 `json:"maxAttempts,omitempty"`
	// returnWithin is how long routers wait for an instance to reconnect after its router has stopped or its token has
	// expired. If the instance reconnects in time, it stays active and keeps its selection keys. Its calls wait
	// meanwhile. After a crash, routers wait only for the lease. A stopping router waits no longer than its
	// drainTimeout. A duration from 0s to 5m. If unset or 0s, routers do not wait.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('5m')",message="must be a duration between 0s and 5m, for example 5s"
	ReturnWithin *metav1.Duration `json:"returnWithin,omitempty"`
	// prefer lists instances in the order in which they should be active; other callees come after them. '*' matches
	// any text, as in billing-east-*. An entry of the form instance@authid applies to that principal only. Requires
	// invoke first or last.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=512
	Prefer []string `json:"prefer,omitempty"`
	// failbackAfter is how long a preferred instance must be registered and healthy before it replaces the active
	// callee. A switchover is not undone until the preferred instance has restarted or, without returnWithin, its router
	// has. A duration from 0s to 720h.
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
	// leaseDuration is how long a lease for background work lasts unless the active callee renews it. A successor
	// waits until the lease is released or has expired. A duration from 1s to 5m. Defaults to 5s.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('5m')",message="must be a duration between 1s and 5m, for example 5s"
	LeaseDuration *metav1.Duration `json:"leaseDuration,omitempty"`
	// exclusive guarantees that only one callee at a time gets calls, even during a network partition. Take-over from a
	// lost router takes one to two seconds. With false it is faster, and each side of a partition may have an active
	// callee. Defaults to true with invoke single, first or last, and cannot be true otherwise. It has no effect with
	// partitionPolicy AllSides. Terms and leases do not depend on it.
	// +optional
	Exclusive *bool `json:"exclusive,omitempty"`
}

// ActiveCause is why the active callee of a procedure changed. Later releases may add values.
type ActiveCause string

const (
	// CauseRegistered means that a callee has registered and become active. It is the first callee, it adds or restores
	// procedures of a service, or with invoke last it is the newest callee.
	CauseRegistered ActiveCause = "Registered"
	// CauseCalleeLeft means that the previous callee unregistered, or its session ended.
	CauseCalleeLeft ActiveCause = "CalleeLeft"
	// CauseRouterLost means that the router of the previous callee died or was cut off.
	CauseRouterLost ActiveCause = "RouterLost"
	// CauseUnreachable means that the previous callee became silent.
	CauseUnreachable ActiveCause = "Unreachable"
	// CauseEjected means that outlierDetection ejected the previous callee.
	CauseEjected ActiveCause = "Ejected"
	// CauseRecovered means that a callee that was unreachable or ejected gets the calls again.
	CauseRecovered ActiveCause = "Recovered"
	// CauseDrain means that the router of the previous callee is stopping.
	CauseDrain ActiveCause = "Drain"
	// CauseNotReturned means that the previous callee did not reconnect within returnWithin.
	CauseNotReturned ActiveCause = "NotReturned"
	// CauseSwitchover means that a switchover was requested.
	CauseSwitchover ActiveCause = "Switchover"
	// CauseFailback means that a preferred instance has been registered and healthy for failbackAfter.
	CauseFailback ActiveCause = "Failback"
	// CauseInstanceDrained means that the previous callee was drained by an entry of traffic with percent 0.
	CauseInstanceDrained ActiveCause = "InstanceDrained"
	// CauseJobFailed means that the job of the previous callee kept failing.
	CauseJobFailed ActiveCause = "JobFailed"
	// CauseLoadFailed means that the previous callee could not load its state.
	CauseLoadFailed ActiveCause = "LoadFailed"
)

// LeaseState is the state of the lease for background work. It is empty if the active callee has no lease.
type LeaseState string

const (
	// LeaseHeld means that the active callee has a lease.
	LeaseHeld LeaseState = "Held"
	// LeaseRecalled means that routers have asked the active callee to release its lease, so that another callee can
	// become active.
	LeaseRecalled LeaseState = "Recalled"
)

// ActiveChange is a change of the active callee.
type ActiveChange struct {
	// time is when a router noticed the change.
	Time metav1.Time `json:"time"`
	// from is the previous active callee, in the format of activeInstance. Unset if there was none.
	// +optional
	From string `json:"from,omitempty"`
	// to is the new active callee. Unset if there is none.
	// +optional
	To string `json:"to,omitempty"`
	// cause is Registered, CalleeLeft, RouterLost, Unreachable, Ejected, Recovered, Drain, NotReturned,
	// Switchover, Failback, InstanceDrained, JobFailed or LoadFailed.
	Cause ActiveCause `json:"cause"`
}

// RouterActiveChange is a change of the active callee, as one router saw it. An instance that reconnects within
// failover.returnWithin causes no change.
// +kubebuilder:object:generate=false
type RouterActiveChange struct {
	// At is the time by the reporting router's clock, in microseconds since 1970. It grows with each change.
	At int64 `json:"at"`
	// From and To name the callees as RouterCalleeState.Name does. They are empty for no callee.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// FromStamp and ToStamp identify the old and the new callee by RouterCalleeState.Stamp. Term is the new callee's term.
	// All three are the same on every router.
	FromStamp uint64      `json:"fromStamp,omitempty"`
	ToStamp   uint64      `json:"toStamp,omitempty"`
	Term      uint64      `json:"term,omitempty"`
	Cause     ActiveCause `json:"cause"`
}

// Name returns the callee's instance name, or else authid@address.
func (c RouterCalleeState) Name() string {
	switch {
	case c.Instance != "":
		return c.Instance
	case c.Address == "":
		return c.AuthID
	}
	return c.AuthID + "@" + c.Address
}
