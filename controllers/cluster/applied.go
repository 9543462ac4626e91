package cluster

import (
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	appsv1ac "k8s.io/client-go/applyconfigurations/apps/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/internal/placement"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// annotationApplied is the StatefulSet annotation that records the image and some other properties (templateTraits) of the
// pod template as the operator sent it. Admission webhooks may store a different template, for example with an image from a
// mirror. The annotation is applied together with the template, so an older operator's apply removes it.
const annotationApplied = "wamp-operator.io/applied"

// templateTraits are the properties of an applied pod template that the operator reads back later: to detect a new image,
// and to keep the defaults of existing pods so that they need no restart.
type templateTraits struct {
	Image string `json:"image"`
	// SnapshotParts is the number of snapshot ConfigMaps that the pods mount.
	SnapshotParts        int  `json:"parts"`
	BypassesMesh         bool `json:"bypassesMesh"`
	SpreadsOverNodesOnly bool `json:"spreadsOverNodesOnly"`
	HasUser              bool `json:"hasUser"`
}

// traitsOf extracts the image and the other templateTraits from the StatefulSet's pod template.
func traitsOf(set *appsv1.StatefulSet) templateTraits {
	result := templateTraits{
		SnapshotParts:        v1alpha1.MaxSnapshotParts,
		BypassesMesh:         resource.BypassesMesh(set),
		SpreadsOverNodesOnly: placement.SpreadsOverNodesOnly(set),
		HasUser:              resource.HasUser(set),
	}
	for _, c := range set.Spec.Template.Spec.Containers {
		if c.Name == resource.ContainerName {
			result.Image = c.Image
		}
	}
	for _, volume := range set.Spec.Template.Spec.Volumes {
		if volume.Name == resource.DocumentsVolume && volume.Projected != nil {
			parts := len(volume.Projected.Sources) - 1 // one source is the credentials Secret
			result.SnapshotParts = min(max(1, parts), v1alpha1.MaxSnapshotParts)
		}
	}
	return result
}

// appliedTraits returns the image and other properties of the pod template as the operator last sent it, before admission
// webhooks changed it. Older operators did not record them, so it falls back to the stored pod template.
func appliedTraits(set *appsv1.StatefulSet) templateTraits {
	var applied templateTraits
	err := json.Unmarshal([]byte(set.Annotations[annotationApplied]), &applied)
	if err != nil || applied.SnapshotParts < 1 || applied.SnapshotParts > v1alpha1.MaxSnapshotParts {
		return traitsOf(set)
	}
	return applied
}

// annotateApplied records the image and other properties of desired's pod template in an annotation of desired. Call it
// after the last change to the pod template.
func annotateApplied(desired *appsv1ac.StatefulSetApplyConfiguration, shape v1alpha1.PodShape) error {
	applied := traitsOf(ssa.Convert[appsv1.StatefulSet](desired))
	// HasUser and SpreadsOverNodesOnly let existing pods keep the defaults of earlier releases. Do not set them for a value
	// that comes from spec.pod: that value must leave the template when the user removes it from the spec.
	applied.HasUser = applied.HasUser && shape.SecurityContext == nil
	applied.SpreadsOverNodesOnly = applied.SpreadsOverNodesOnly && shape.TopologySpreadConstraints == nil
	text, err := json.Marshal(applied)
	if err != nil {
		return err
	}
	desired.WithAnnotations(map[string]string{annotationApplied: string(text)})
	return nil
}
