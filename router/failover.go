package router

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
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
