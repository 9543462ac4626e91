// Package failover measures how callees of unmodified Autobahn fail over. It has only tests, which need Linux and root.
//
// A cell of its matrix is a library, a declaration, an invocation policy and a fault. The cells of a fault share a cluster of three
// routers, but no procedure and no session. The verdict rests only on what callers see.
//
// The gate plays a seeded sample of the faults. This command plays all of them, and prints the table of docs/guarantees.md:
//
//	make test-interop LEVEL=long PKG=./test/interop/failover TESTFLAGS=-v
package failover
