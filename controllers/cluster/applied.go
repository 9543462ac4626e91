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

// annotationApplied on a StatefulSet has the traits of its template as the operator sent it. Admission may store another
// template, for example with the image of a mirror. The annotation is applied together with the template, so an older
// operator removes it.
const annotationApplied = "wamp-operator.io/applied"

// traits are the properties of a pod template on which later decisions depend.
type traits struct {
	Image string `json:"image"`
	// Parts is how many parts of a snapshot the pods mount.
	Parts                int  `json:"parts"`
	BypassesMesh         bool `json:"bypassesMesh"`
	SpreadsOverNodesOnly bool `json:"spreadsOverNodesOnly"`
	HasUser              bool `json:"hasUser"`
}

// traitsOf returns the traits of the template that a StatefulSet has.
func traitsOf(set *appsv1.StatefulSet) traits {
	result := traits{
		Parts:                v1alpha1.MaxSnapshotParts,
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
			parts := len(volume.Projected.Sources) - 1 // the credentials are one of them
			result.Parts = min(max(1, parts), v1alpha1.MaxSnapshotParts)
		}
	}
	return result
}

// appliedTo returns the traits that were last applied to a StatefulSet. For one of an older operator, only the stored
// template is known.
func appliedTo(set *appsv1.StatefulSet) traits {
	var applied traits
	err := json.Unmarshal([]byte(set.Annotations[annotationApplied]), &applied)
	if err != nil || applied.Parts < 1 || applied.Parts > v1alpha1.MaxSnapshotParts {
		return traitsOf(set)
	}
	return applied
}

// annotateApplied adds annotationApplied to a StatefulSet whose template is complete.
func annotateApplied(desired *appsv1ac.StatefulSetApplyConfiguration, shape v1alpha1.PodShape) error {
	applied := traitsOf(ssa.Convert[appsv1.StatefulSet](desired))
	// These traits preserve the defaults of earlier releases. A value from the spec has to go when it leaves the spec.
	applied.HasUser = applied.HasUser && shape.SecurityContext == nil
	applied.SpreadsOverNodesOnly = applied.SpreadsOverNodesOnly && shape.TopologySpreadConstraints == nil
	text, err := json.Marshal(applied)
	if err != nil {
		return err
	}
	desired.WithAnnotations(map[string]string{annotationApplied: string(text)})
	return nil
}
