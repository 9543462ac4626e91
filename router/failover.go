package router

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// failover returns the declaration of spec.failover, which may be nil.
func failover(f *v1alpha1.Failover) *registry.Failover {
	if f == nil {
		return nil
	}
	duration := func(d *metav1.Duration) time.Duration { return ptr.Deref(d, metav1.Duration{}).Duration }
	return &registry.Failover{
		UnreachableAfter: duration(f.UnreachableAfter), UnresponsiveAfter: duration(f.UnresponsiveAfter),
		MaxAttempts: int(ptr.Deref(f.MaxAttempts, 0)), ReturnWithin: duration(f.ReturnWithin),
		Prefer: f.Prefer, FailbackAfter: duration(f.FailbackAfter), FinishWithin: duration(f.FinishWithin),
		Exclusive: f.Exclusive,
	}
}

// maxInstance is the length of the longest instance, which is that of a pod's name.
const maxInstance = 253

// claimedInstance returns the instance that a client names in authextra or in its URL. A value that is no
// name is ignored, since an authenticator may have its own use for authextra.instance.
func claimedInstance(a *auth.Attempt) string {
	name, _ := a.Extra["instance"].(string)
	if name == "" && a.Connection != nil {
		name = a.Connection.Request.Get(transport.InstanceHeader)
	}
	if len(name) > maxInstance || !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return r == '@' || !unicode.IsPrint(r) }) {
		return ""
	}
	return strings.Clone(name)
}

// activeChanges returns the last changes of the active callee of a procedure.
func (r *Router) activeChanges(key registry.ProcedureKey) (all []v1alpha1.RouterActiveChange) {
	changes, _ := r.node.ActiveChanges(key)
	for _, c := range changes {
		all = append(all, v1alpha1.RouterActiveChange{
			At: c.At, From: c.From.String(), To: c.To.String(), FromStamp: c.From.Stamp, ToStamp: c.To.Stamp,
			Term: c.To.Term, Cause: v1alpha1.ActiveCause(c.To.Cause),
		})
	}
	return all
}

var descActiveChanges = describe("procedure_active_changes_total", "Changes of the active callee of a declared procedure, by cause. Every replica counts each change.", append(ofProcedure, "cause")...)

var activeCauses = []v1alpha1.ActiveCause{
	v1alpha1.CauseRegistered, v1alpha1.CauseCalleeLeft, v1alpha1.CauseRouterLost, v1alpha1.CauseUnreachable, v1alpha1.CauseEjected,
	v1alpha1.CauseRecovered, v1alpha1.CauseDrain, v1alpha1.CauseNotReturned, v1alpha1.CauseSwitchover, v1alpha1.CauseFailback,
}

// collectActiveChanges reports the changes of a procedure's active callee. With failover every cause has a
// series from the start, so that its first change is an increase.
func (r *Router) collectActiveChanges(out chan<- prometheus.Metric, key registry.ProcedureKey) {
	_, counts := r.node.ActiveChanges(key)
	all := r.node.HasFailover(key)
	for _, cause := range activeCauses {
		if n := counts[string(cause)]; n > 0 || all {
			out <- prometheus.MustNewConstMetric(descActiveChanges, prometheus.CounterValue, float64(n), key.Realm, key.URI, key.Match.String(), string(cause))
		}
	}
}

// exclusiveWarnings returns a line for each exclusive procedure of a cluster that serves on both sides of a split.
func (r *Router) exclusiveWarnings(procedures []*v1alpha1.WampProcedure) (lines []string) {
	if r.cfg.Configuration.Cluster == nil || r.quorum.Load() != 0 {
		return nil
	}
	for _, p := range procedures {
		if f := p.Spec.Failover; f != nil && f.Exclusive {
			const problem = "failover.exclusive does not hold in a split: set partitionPolicy: Majority in the WampCluster"
			r.log.Warn(problem, "procedure", p.Spec.URI, "realm", p.Spec.Realm)
			lines = append(lines, "procedure "+p.Spec.URI+": "+problem)
		}
	}
	return lines
}
