// Package member defines the names of replicas and the versions of the protocol between them, which
// all other packages of the cluster use. It also defines how long a member may be silent.
package member
