// Package apiserver has the settings that all API servers of the tests share.
package apiserver

import "sigs.k8s.io/controller-runtime/pkg/envtest"

// UseLoopback makes an API server advertise the loopback address. By default the server takes its address from the default route, and
// fails to start on a machine without one.
func UseLoopback(environment *envtest.Environment) {
	flags := environment.ControlPlane.GetAPIServer().Configure()
	flags.Set("advertise-address", "127.0.0.1")
	// Do not maintain the endpoints of the kubernetes Service, because an endpoint cannot have a loopback address.
	flags.Set("endpoint-reconciler-type", "none")
}
