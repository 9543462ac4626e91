// Package oldest uses the code and types of Kubernetes 1.31 to check that this version accepts everything that is installed: the custom
// resource definitions with their rules, and every field of the other objects.
package oldest
