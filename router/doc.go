// Package router assembles one replica: the port for clients, dealer and broker of each realm, its
// part of the cluster, its documents, and the administration port. Start runs a replica, and StartDev
// runs several in one process. Replicas share no global state.
//
// The goroutine of a connection reads a message (package session) and passes it to the session's
// handler (internal/server/realms). The handler passes it to dealer or broker, which use router/cluster.
package router
