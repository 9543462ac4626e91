package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// OutlierDetection temporarily ejects callees that fail consecutive calls. A call counts as failed if the callee
// does not answer within the timeout, or answers with wamp.error.unavailable or wamp.error.timeout. Other errors
// count only if they are listed in errors. If all callees are ejected, the ejections are ignored.
type OutlierDetection struct {
	// consecutiveFailures is the number of consecutive failed calls, across all routers, after which a callee is
	// ejected. From 1 to 1000.
	// +optional
	// +kubebuilder:default=5
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000",message="must be between 1 and 1000"
	ConsecutiveFailures *int32 `json:"consecutiveFailures,omitempty"`
	// baseEjectionTime is the duration of the first ejection. The duration doubles if the first call after an ejection
	// fails, and decreases again while calls succeed. A duration from 1s to 1h.
	// +optional
	// +kubebuilder:default="30s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('1h')",message="must be a duration between 1s and 1h, for example 30s"
	BaseEjectionTime *metav1.Duration `json:"baseEjectionTime,omitempty"`
	// maxEjectionTime is the maximum duration of an ejection. If it is less than baseEjectionTime, baseEjectionTime is
	// used. A duration from 1s to 24h.
	// +optional
	// +kubebuilder:default="5m"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('24h')",message="must be a duration between 1s and 24h, for example 5m"
	MaxEjectionTime *metav1.Duration `json:"maxEjectionTime,omitempty"`
	// errors lists the application's errors that mean a broken callee, and count as failures too. Ejections for these
	// errors are ignored while more than half of the callees are ejected. It needs invoke random or roundrobin.
	// +optional
	Errors *ErrorURIs `json:"errors,omitempty"`
}

// ErrorURIs is a list of at most 32 error URIs.
// +listType=atomic
// +kubebuilder:validation:MaxItems=32
// +kubebuilder:validation:items:MaxLength=255
// +kubebuilder:validation:items:Pattern=`^[^\s.#]+([.][^\s.#]+)*$`
type ErrorURIs []string

// CountedErrors returns the entries of errors. It returns nil if o is nil.
func (o *OutlierDetection) CountedErrors() []string {
	if o == nil || o.Errors == nil {
		return nil
	}
	return *o.Errors
}
