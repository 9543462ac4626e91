package v1alpha1

// Traffic divides the calls between groups of instances. The first entry that matches an instance applies, and
// instances that match no entry share the rest. Within a group, the invocation policy chooses the callee. If a group
// has no callees, the other groups get its share. At most 64 entries.
// +listType=atomic
// +kubebuilder:validation:MaxItems=64
// +kubebuilder:validation:XValidation:rule="self.map(t, t.percent).sum() <= 100",message="the percentages must not add up to more than 100"
type Traffic []TrafficShare

// TrafficShare is the share of the calls that a group of instances gets.
type TrafficShare struct {
	// instances is the name of an instance, or a pattern in which '*' matches any text, as in billing-canary-*. With
	// the form instance@authid it applies to that principal only.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Instances string `json:"instances"`
	// percent is the share of the calls that the matching instances get together, from 0 to 100. 0 drains the
	// instances: they finish their calls and get no new ones. With invoke single, first and last, only 0 is allowed. If
	// the active instance is drained, a standby takes over.
	// +required
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 100",message="must be between 0 and 100"
	Percent int32 `json:"percent"`
}

// Shares returns the entries. It returns nil if t is nil.
func (t *Traffic) Shares() []TrafficShare {
	if t == nil {
		return nil
	}
	return *t
}
