package v1alpha1

import "cmp"

// StatedPartitionPolicy returns Majority or AllSides if the spec chooses one of them, and otherwise "".
func (s *WampClusterSpec) StatedPartitionPolicy() PartitionPolicy {
	if s.PartitionPolicy == PartitionAvailable {
		return ""
	}
	return s.PartitionPolicy
}

// PartitionPolicyInForce returns Majority or AllSides: the policy that the operator has given to the routers. While the
// status has none, it returns the stated policy, or else AllSides, because no operator has switched the routers to the
// default.
func (c *WampCluster) PartitionPolicyInForce() PartitionPolicy {
	return cmp.Or(c.Status.PartitionPolicy, c.Spec.StatedPartitionPolicy(), PartitionAllSides)
}
