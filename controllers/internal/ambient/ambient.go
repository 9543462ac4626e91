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

// Selects reports whether labels enroll a pod. The pod's label, which may be "none", overrides that of its namespace.
func Selects(namespace, pod map[string]string) bool {
	return cmp.Or(pod[Label], namespace[Label]) == Enrolled
}

// Redirects reports whether a pod with these annotations is in the mesh now. A mesh can be configured to enroll pods by
// other labels than Label.
func Redirects(annotations map[string]string) bool {
	return annotations[annotationRedirection] == "enabled"
}
