package resource

import "cmp"

// This file finds out whether pods are part of a mesh in Istio's ambient mode.

const (
	// AmbientLabel enrolls a namespace or a pod in the mesh if its value is AmbientEnrolled.
	AmbientLabel    = "istio.io/dataplane-mode"
	AmbientEnrolled = "ambient"

	// annotationRedirection is set by Istio's node agent on each pod whose traffic it redirects.
	annotationRedirection = "ambient.istio.io/redirection"
)

// SelectsAmbient reports whether the labels of a namespace and a pod enroll the pod in the ambient mesh. The pod's label, which may
// be "none", overrides the namespace's.
func SelectsAmbient(namespace, pod map[string]string) bool {
	return cmp.Or(pod[AmbientLabel], namespace[AmbientLabel]) == AmbientEnrolled
}

// AmbientRedirects reports whether a pod's annotations show that Istio currently redirects its traffic. Unlike SelectsAmbient, it also
// detects a mesh that is configured to enroll pods by other labels.
func AmbientRedirects(annotations map[string]string) bool {
	return annotations[annotationRedirection] == "enabled"
}
