package procedure

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/internal/instances"
)

// ReasonRoutersOutdated is the reason of Programmed while a router ignores a part of the declaration.
const ReasonRoutersOutdated = "RoutersOutdated"

// outdated returns the condition Programmed if a serving router lacks a feature that the declaration uses, or nil.
func outdated(o observation) *conditions.State {
	spec := &o.procedure.Spec
	var failover v1alpha1.Failover
	if spec.Failover != nil {
		failover = *spec.Failover
	}
	for _, use := range []struct {
		feature     v1alpha1.RouterFeature
		release     string
		used        bool
		consequence string
	}{
		{v1alpha1.FeatureServices, "0.4.0", o.service != nil,
			"WampServices, so the declared policy, one active instance for all procedures, terms, leases and traffic do not hold"},
		{v1alpha1.FeatureTraffic, "0.4.0", len(spec.Traffic.Shares()) > 0,
			"spec.traffic, so the shares do not hold and drained instances can get calls"},
		{v1alpha1.FeatureLeases, "0.4.0", failover.LeaseDuration != nil,
			"failover.leaseDuration, so its callees get no lease"},
		{v1alpha1.FeaturePreferPatterns, "0.4.0", slices.ContainsFunc(failover.Prefer, instances.IsPattern),
			"patterns in failover.prefer, so they do not apply to its callees"},
		{v1alpha1.FeatureOptionalProcedures, "0.5.0", o.hasOptional,
			"optional in spec.procedures, so a successor needs those procedures too"},
		{v1alpha1.FeatureDuringHandover, "0.7.0", o.entrySkipsWait || skipsWait(spec.DuringHandover),
			"duringHandover, so the calls of its instances behave as with Wait"},
	} {
		if use.used && o.lacks(use.feature) {
			return new(conditions.False(ReasonRoutersOutdated, fmt.Sprintf(
				"A router ignores %s: upgrade the routers of WampCluster %s to %s or later.", use.consequence, o.Cluster, use.release)))
		}
	}
	return nil
}

// skipsWait reports whether a value of duringHandover differs from the default.
func skipsWait(policy v1alpha1.HandoverPolicy) bool {
	return policy != "" && policy != v1alpha1.HandoverWait
}
