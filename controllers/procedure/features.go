package procedure

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/internal/instances"
)

// ReasonRoutersOutdated is the reason of the Programmed condition while a router is too old to support a field in the spec.
const ReasonRoutersOutdated = "RoutersOutdated"

// checkRouterFeatures returns a False Programmed condition if a serving router lacks a feature that the spec uses, and
// otherwise nil.
func checkRouterFeatures(o observation) *conditions.State {
	spec := &o.procedure.Spec
	var failover v1alpha1.Failover
	if spec.Failover != nil {
		failover = *spec.Failover
	}
	poolFields := usedPoolFields(spec, o.serviceSpec)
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
		{v1alpha1.FeatureDuringHandover, "0.7.0", o.hasNonDefaultHandover || isNonDefaultHandover(spec.DuringHandover),
			"duringHandover, so the calls of its instances behave as with Wait"},
		{v1alpha1.FeaturePools, "0.8.0", len(poolFields) > 0,
			strings.Join(poolFields, " and ") + ", so that part of the spec does not hold yet"},
		{v1alpha1.FeatureQueueShare, "0.9.0", usesQueueShareTime(spec, o.serviceSpec),
			"queue.share, so its turns count calls"},
		{v1alpha1.FeatureScalesToZero, "0.9.0", spec.ScalesToZero,
			"scalesToZero, so it can report the absence of callees as a problem"},
	} {
		if use.used && o.lacks(use.feature) {
			return new(conditions.False(ReasonRoutersOutdated, fmt.Sprintf(
				"A router ignores %s: upgrade the routers of WampCluster %s to %s or later.", use.consequence, o.Cluster, use.release)))
		}
	}
	return nil
}

// isNonDefaultHandover reports whether duringHandover is set to something other than its default, Wait. A planned change of
// the active instance then does not wait for open calls.
func isNonDefaultHandover(policy v1alpha1.HandoverPolicy) bool {
	return policy != "" && policy != v1alpha1.HandoverWait
}

// usesQueueShareTime reports whether spec, or any procedure of service, sets queue.share to Time. service may be nil.
func usesQueueShareTime(spec *v1alpha1.WampProcedureSpec, service *v1alpha1.WampServiceSpec) bool {
	queues := []*v1alpha1.CallQueue{spec.Queue}
	if service != nil {
		for i := range service.Procedures {
			queues = append(queues, service.Procedures[i].Queue)
		}
	}
	return slices.ContainsFunc(queues, func(q *v1alpha1.CallQueue) bool { return q != nil && q.Share == v1alpha1.ShareTime })
}

// usedPoolFields returns the sorted names of the fields in spec and service that are set, and that only routers with the
// feature v1alpha1.FeaturePools support. service may be nil.
func usedPoolFields(spec *v1alpha1.WampProcedureSpec, service *v1alpha1.WampServiceSpec) []string {
	var used []string
	add := func(queue *v1alpha1.CallQueue, reroute bool, outliers *v1alpha1.OutlierDetection) {
		if queue != nil {
			used = append(used, "queue")
		}
		if reroute {
			used = append(used, "reroute")
		}
		if len(outliers.CountedErrors()) > 0 {
			used = append(used, "outlierDetection.errors")
		}
	}
	add(spec.Queue, spec.Reroute, spec.OutlierDetection)
	if service != nil {
		if service.InstanceConcurrency != nil {
			used = append(used, "instanceConcurrency")
		}
		for _, entry := range service.Procedures {
			add(entry.Queue, ptr.Deref(entry.Reroute, false), nil)
			if entry.OutlierDetection != nil {
				used = append(used, "outlierDetection in spec.procedures")
			}
		}
	}
	slices.Sort(used)
	return slices.Compact(used)
}
