package procedure

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestPoolFieldsBesideAnOlderRouter(t *testing.T) {
	for spec, want := range map[string]string{
		"{concurrency: 1, outlierDetection: {}}":                  "",
		"{procedures: [{reroute: false}]}":                        "",
		"{queue: {}}":                                             "queue",
		"{reroute: true}":                                         "reroute",
		"{instanceConcurrency: 1}":                                "instanceConcurrency",
		"{outlierDetection: {errors: [a.b]}}":                     "outlierDetection.errors",
		"{procedures: [{outlierDetection: {}}]}":                  "outlierDetection in spec.procedures",
		"{procedures: [{queue: {}, reroute: true}, {queue: {}}]}": "queue and reroute",
	} {
		service := &v1alpha1.WampService{}
		if err := yaml.UnmarshalStrict([]byte(spec), &service.Spec); err != nil {
			t.Fatal(err)
		}
		o := observation{procedure: asProcedure(service), serviceSpec: &service.Spec}
		if got := checkRouterFeatures(o); got != nil {
			t.Errorf("%s with current routers: checkRouterFeatures = %+v, want nil", spec, got)
		}
		o.missingFeatures = []v1alpha1.RouterFeature{v1alpha1.FeaturePools}
		got := checkRouterFeatures(o)
		if (got != nil) != (want != "") || got != nil && !strings.HasPrefix(got.Message, "A router ignores "+want+",") {
			t.Errorf("%s: got %+v, want a condition that names %q", spec, got, want)
		}
	}
}

func TestShareAndScalesToZeroBesideAnOlderRouter(t *testing.T) {
	for spec, want := range map[string]string{
		"{queue: {share: Calls}}":                "",
		"{queue: {share: Time}}":                 "queue.share",
		"{procedures: [{queue: {share: Time}}]}": "queue.share",
		"{scalesToZero: true}":                   "scalesToZero",
	} {
		service := &v1alpha1.WampService{}
		if err := yaml.UnmarshalStrict([]byte(spec), &service.Spec); err != nil {
			t.Fatal(err)
		}
		got := checkRouterFeatures(observation{
			procedure: asProcedure(service), serviceSpec: &service.Spec,
			missingFeatures: []v1alpha1.RouterFeature{v1alpha1.FeatureQueueShare, v1alpha1.FeatureScalesToZero},
		})
		if (got != nil) != (want != "") || got != nil && !strings.HasPrefix(got.Message, "A router ignores "+want+",") {
			t.Errorf("%s: got %+v, want a condition that names %q", spec, got, want)
		}
	}
}
