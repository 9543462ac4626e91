// Package meta implements the WAMP meta API, the procedures and topics that begin with wamp. (WAMP
// advanced profile, "Meta API"). Its procedures list sessions, registrations and subscriptions, and can
// end them. Its events report changes.
//
// This package is not a public API. Its released names keep working.
//
// Procedures are answered from this replica's copy of the cluster's state, so every replica gives the
// same answer. The replica of a session executes the commands for it. Each replica publishes changes to
// its own subscribers, so that each subscriber gets every change once and in order.
//
// Before it answers, a replica has the others confirm that what their clients were told has arrived
// (control/refresh.go).
package meta
