// Package procedure reconciles WampProcedures and WampServices. It writes only their status: whether the
// declaration is in effect, and which callees there are.
//
// This package is not a public API. Its released names keep working.
//
// Both kinds have the same conditions and events. A service is observed as one procedure whose callees are its
// instances (asProcedure); service_status.go adds what only a service has.
//
// The status is written when something in it changes, never for a call. A change of one procedure
// wakes no other.
package procedure
