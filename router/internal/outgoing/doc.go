// Package outgoing sends the HTTP requests of a router: events to webhooks ([Webhooks]), and calls to
// procedures that are HTTP services ([Services]). [Compile] reads both from the documents.
//
// Every request goes through a [Client], which connects only to addresses that spec.egress of the
// WampCluster allows. Functions that dealer and broker call never block: they copy the message within a
// memory budget, and other goroutines send it. A stopping router hands its undelivered events to another
// router (handover.go).
package outgoing
