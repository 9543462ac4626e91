package realms

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/internal/broker"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Declarations converts WampProcedures to the settings that package cluster routes by, under the given partition policy.
func Declarations(procedures []*v1alpha1.WampProcedure, policy v1alpha1.PartitionPolicy) (map[registry.ProcedureKey]registry.Declaration, error) {
	declared := make(map[registry.ProcedureKey]registry.Declaration, len(procedures))
	rules := map[*v1alpha1.Traffic]*registry.Traffic{} // the procedures of a service share one set of traffic rules
	for _, p := range procedures {
		invoke, err := registry.ParsePolicy(string(p.Spec.Invoke))
		if err != nil {
			return nil, err
		}
		match, err := wamp.ParseMatch(string(p.Spec.Match))
		if err != nil {
			return nil, err
		}
		key := registry.ProcedureKey{Realm: p.Spec.Realm, Match: match, URI: p.Spec.URI}
		d := registry.Declaration{
			Invoke: invoke, Override: p.Spec.Enforcement == v1alpha1.EnforceOverride,
			LocalRotation: p.Spec.Rotation == v1alpha1.RotationReplica, Idempotent: ptr.Deref(p.Spec.Idempotent, false),
		}
		d.Selection, d.Key = selection(p.Spec.Selection)
		d.KeyWaits = p.Spec.Selection != nil && p.Spec.Selection.WhenBusy == v1alpha1.BusyKeyWait
		d.Pool = callsettings.PoolOf(&p.Spec)
		d.Failover = failover(&p.Spec, policy)
		if rules[p.Spec.Traffic] == nil {
			rules[p.Spec.Traffic] = traffic(p.Spec.Traffic)
		}
		d.Traffic = rules[p.Spec.Traffic]
		if p.Spec.HTTP != nil && p.Spec.Selection == nil {
			d.Selection = registry.LocalFirst // every router can call the HTTP service itself
		}
		if o := p.Spec.OutlierDetection; o != nil {
			d.Outliers = &registry.OutlierDetection{
				Failures: int(*o.ConsecutiveFailures), Base: o.BaseEjectionTime.Duration, Most: o.MaxEjectionTime.Duration,
			}
		}
		d.Hold = p.Spec.EffectiveHold()
		if p.Spec.Timeout != nil {
			d.Timeout = p.Spec.Timeout.Duration
		}
		if p.Spec.Concurrency != nil {
			d.Concurrency = int(*p.Spec.Concurrency)
		}
		declared[key] = d
	}
	return declared, nil
}

// selection converts spec.selection, which chooses a callee where the invocation policy leaves a choice. s may be nil.
func selection(s *v1alpha1.CalleeSelection) (registry.Selection, registry.KeySource) {
	switch {
	case s == nil:
		return registry.ByPolicy, registry.KeySource{}
	case s.By == v1alpha1.SelectLocalFirst:
		return registry.LocalFirst, registry.KeySource{}
	case s.By == v1alpha1.SelectLeastBusy:
		return registry.LeastBusy, registry.KeySource{}
	case s.Key == nil:
		return registry.ByKey, registry.KeySource{}
	case s.Key.Argument != nil:
		return registry.ByKey, registry.KeySource{Argument: int(*s.Key.Argument) + 1}
	}
	return registry.ByKey, registry.KeySource{Keyword: s.Key.Keyword}
}

func historyRules(history []v1alpha1.EventHistory) []broker.HistoryRule {
	var rules []broker.HistoryRule
	for _, h := range history {
		rule := broker.HistoryRule{URI: h.URI, Limit: int(*h.Limit)}
		rule.Match, _ = wamp.ParseMatch(string(h.Match))
		rules = append(rules, rule)
	}
	return rules
}

// concurrencies maps realm name and registration ID to the procedure's declared concurrency limit.
func (st *Set) concurrencies(procedures []*v1alpha1.WampProcedure) map[string]map[wamp.ID]int {
	all := map[string]map[wamp.ID]int{}
	for _, p := range procedures {
		if p.Spec.Concurrency == nil {
			continue
		}
		in := all[p.Spec.Realm]
		if in == nil {
			in = map[wamp.ID]int{}
			all[p.Spec.Realm] = in
		}
		match, _ := wamp.ParseMatch(string(p.Spec.Match))
		in[st.Node.ProcedureID(registry.ProcedureKey{Realm: p.Spec.Realm, Match: match, URI: p.Spec.URI})] = int(*p.Spec.Concurrency)
	}
	return all
}

// traffic converts spec.traffic to the registry's type. It returns nil if spec has no entries.
func traffic(spec *v1alpha1.Traffic) *registry.Traffic {
	var rules []registry.TrafficRule
	for _, share := range spec.Shares() {
		rules = append(rules, registry.TrafficRule{Instances: share.Instances, Percent: int(share.Percent)})
	}
	if rules == nil {
		return nil
	}
	return &registry.Traffic{Rules: rules}
}

// failover converts spec.failover to the registry's type. It returns nil if that field is not set.
func failover(spec *v1alpha1.WampProcedureSpec, policy v1alpha1.PartitionPolicy) *registry.Failover {
	f := spec.Failover
	if f == nil {
		return nil
	}
	withStandbys := v1alpha1.WampProcedureSpec{Invoke: v1alpha1.InvokeFirst, Failover: f}
	duration := func(d *metav1.Duration) time.Duration { return ptr.Deref(d, metav1.Duration{}).Duration }
	return &registry.Failover{
		UnreachableAfter: duration(f.UnreachableAfter), UnresponsiveAfter: duration(f.UnresponsiveAfter),
		MaxAttempts: int(ptr.Deref(f.MaxAttempts, 0)), ReturnWithin: duration(f.ReturnWithin),
		Prefer: f.Prefer, FailbackAfter: duration(f.FailbackAfter), FinishWithin: duration(f.FinishWithin),
		Exclusive: spec.Exclusive(policy), LeaseDuration: f.Lease(),
		ExclusiveUnlessPooled: !spec.Invoke.HasActiveCallee() && withStandbys.Exclusive(policy),
	}
}

// measuredProcedures maps each realm's name to the declared procedures, for which its dealer keeps call statistics.
func measuredProcedures(procedures []effectiveProcedure) map[string][]dealer.Declared {
	all := map[string][]dealer.Declared{}
	for _, p := range procedures {
		match, _ := wamp.ParseMatch(string(p.Spec.Match))
		d := dealer.Declared{Match: match, URI: p.Spec.URI, Covers: p.isServicePattern}
		if p.Spec.LatencyTarget != nil {
			d.Target = p.Spec.LatencyTarget.Duration
		}
		all[p.Spec.Realm] = append(all[p.Spec.Realm], d)
	}
	return all
}
