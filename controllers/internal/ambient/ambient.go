// Package ambient finds out whether pods are part of a mesh in Istio's ambient mode.
package ambient

import "cmp"

const (
	// Label enrolls a namespace or a pod in the mesh if its value is Enrolled.
	Label    = "istio.io/dataplane-mode"
	Enrolled = "ambient"

	// annotationRedirection is set by Istio's node agent on each pod whose traffic it redirects.
	annotationRedirection = "ambient.istio.io/redirection"
)

// Selects reports whether the labels of a namespace and a pod enroll the pod in the ambient mesh. The pod's label, which may
// be "none", overrides the namespace's.
func Selects(namespace, pod map[string]string) bool {
	return cmp.Or(pod[Label], namespace[Label]) == Enrolled
}

// Redirects reports whether a pod's annotations show that Istio currently redirects its traffic. Unlike Selects, it also
// detects a mesh that is configured to enroll pods by other labels.
func Redirects(annotations map[string]string) bool {
	return annotations[annotationRedirection] == "enabled"
}
