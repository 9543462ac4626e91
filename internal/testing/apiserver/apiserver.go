// Package apiserver has the settings that all API servers of the tests share.
package apiserver

import "sigs.k8s.io/controller-runtime/pkg/envtest"

// UseLoopback lets an API server start on a machine without a default route, from which it would take its address.
func UseLoopback(environment *envtest.Environment) {
	flags := environment.ControlPlane.GetAPIServer().Configure()
	flags.Set("advertise-address", "127.0.0.1")
	flags.Set("endpoint-reconciler-type", "none") // an endpoint cannot have a loopback address
}
