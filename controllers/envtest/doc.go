// Package envtest tests the CRDs' validation rules and the reconcilers against a real API server and etcd. There is no
// kubelet and no controller manager: the tests create the pods, and HTTP servers imitate the routers' admin API. Only the
// tests of examples/production.yaml and of stored resources run real routers.
//
// `make test` provides the API server. Where KUBEBUILDER_ASSETS is not set the tests are
// skipped, unless TEST_LEVEL is gate or long.
package envtest
