package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// OutlierDetection ejects callees that fail one call after another: calls go to the other callees for
// a while. A callee fails a call that it does not answer within its timeout, or answers with
// wamp.error.unavailable or wamp.error.timeout. Other errors are answers. When all callees are ejected,
// calls go to them as if none was.
type OutlierDetection struct {
	// consecutiveFailures is how many calls in a row a callee must fail to be ejected, counted over the
	// callers of all routers. From 1 to 1000.
	// +optional
	// +kubebuilder:default=5
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000",message="must be between 1 and 1000"
	ConsecutiveFailures *int32 `json:"consecutiveFailures,omitempty"`
	// baseEjectionTime is how long a callee is ejected the first time. If it fails its first call after
	// that, it is ejected for twice as long. While it works, the time becomes shorter again. A duration
	// from 1s to 1h.
	// +optional
	// +kubebuilder:default="30s"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('1h')",message="must be a duration between 1s and 1h, for example 30s"
	BaseEjectionTime *metav1.Duration `json:"baseEjectionTime,omitempty"`
	// maxEjectionTime is the longest time that a callee is ejected. If it is shorter than
	// baseEjectionTime, that applies. A duration from 1s to 24h.
	// +optional
	// +kubebuilder:default="5m"
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('24h')",message="must be a duration between 1s and 24h, for example 5m"
	MaxEjectionTime *metav1.Duration `json:"maxEjectionTime,omitempty"`
}
