// Package meta implements the WAMP meta API, the procedures and topics that begin with wamp. (WAMP
// advanced profile, "Meta API"). Its procedures list sessions, registrations and subscriptions, and can
// end them. Its events report changes.
//
// Procedures are answered from this router's copy of the cluster's state, so every router returns the same answer. A command
// that affects a session, such as a kill, is executed by the router that the session is connected to. Each router publishes
// changes to its own subscribers, so that each subscriber gets every change once and in order.
//
// Before a router answers, it checks with the other routers that it has received every change that they have confirmed to
// their clients (control/refresh.go).
package meta
