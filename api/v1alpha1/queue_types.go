package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// CallQueue configures the calls that wait while their callees are at a concurrency limit. A call waits there for at
// most half of its own timeout. An interrupted call counts toward the limit until its callee has answered.
type CallQueue struct {
	// timeout is how long a call may wait for a busy callee. After that, the call fails with wamp.error.timeout and
	// refused_by_router, and has not run. A duration from 0s, which means no wait, to 24h. If unset, only half of the
	// call's timeout bounds the wait.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) <= duration('24h')",message="must be a duration between 0s and 24h, for example 1s"
	Timeout *metav1.Duration `json:"timeout,omitempty"`
	// fairness lets the waiting calls of different callers take turns. If unset, the oldest call goes first.
	// +optional
	Fairness *QueueFairness `json:"fairness,omitempty"`
	// share selects what is divided evenly among the groups of callers that fairness defines, and among the procedures that
	// share instanceConcurrency. With Calls, each gets the same number of calls. With Time, each occupies the callees for
	// the same time, so slow calls do not crowd out quick ones. If unset, Calls applies.
	// +optional
	Share QueueShare `json:"share,omitempty"`
}

// QueueShare selects whether a fair queue divides the number of calls or the callees' time evenly.
// +kubebuilder:validation:Enum=Calls;Time
type QueueShare string

const (
	// ShareCalls lets each group of waiting calls run the same number of calls.
	ShareCalls QueueShare = "Calls"
	// ShareTime lets each group of waiting calls occupy the callees for the same time.
	ShareTime QueueShare = "Time"
)

// QueueFairness divides waiting calls into flows, which take turns. Each flow keeps its order.
// +kubebuilder:validation:XValidation:rule="has(self.attribute) == (self.by == 'Attribute')",message="attribute must be set when by is Attribute, and only then",fieldPath=".attribute"
type QueueFairness struct {
	// by selects how waiting calls are grouped into flows: by the caller's Session, its AuthID, or the value of an
	// Attribute. Callers without a verified authid, or without the attribute, share one flow.
	// +required
	By FlowSource `json:"by"`
	// attribute is the name of the session's attribute, for example tenant. It is required when by is Attribute.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z][A-Za-z0-9_]*$')",message="must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"
	Attribute string `json:"attribute,omitempty"`
}

// FlowSource is the property of a caller by which a fair queue groups waiting calls into flows.
// +kubebuilder:validation:Enum=Session;AuthID;Attribute
type FlowSource string

const (
	// FlowBySession groups waiting calls by the caller's session.
	FlowBySession FlowSource = "Session"
	// FlowByAuthID groups waiting calls by the caller's verified authid.
	FlowByAuthID FlowSource = "AuthID"
	// FlowByAttribute groups waiting calls by the value of an attribute of the caller.
	FlowByAttribute FlowSource = "Attribute"
)
