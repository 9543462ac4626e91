package routerstate

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Service is the state of one WampService, merged from the reports of all routers.
type Service = view.Service

// Service returns the state of a WampService, merged from the reports of the named cluster's routers. id is its
// v1alpha1.WampService.ID. Service reports false if the service has no instance.
func (w *Watcher) Service(name types.NamespacedName, id string) (Service, bool) {
	c := w.cluster(name)
	if c == nil {
		return Service{}, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return view.MergeService(id, sortedReports(c.usableReports()))
}

// features lists the router features that the status of a WampProcedure or WampService can depend on.
var features = []v1alpha1.RouterFeature{
	v1alpha1.FeatureServices, v1alpha1.FeatureLeases, v1alpha1.FeaturePreferPatterns, v1alpha1.FeatureTraffic,
	v1alpha1.FeatureOptionalProcedures, v1alpha1.FeatureDuringHandover, v1alpha1.FeaturePools,
	v1alpha1.FeatureQueueShare, v1alpha1.FeatureScalesToZero,
}

// MissingFeatures returns the features that at least one serving router lacks.
func (v View) MissingFeatures() (missing []v1alpha1.RouterFeature) {
	for _, feature := range features {
		for _, r := range v.Replicas {
			if r.Serving() && !slices.Contains(r.State.Features, feature) {
				missing = append(missing, feature)
				break
			}
		}
	}
	return missing
}
