package control

// This file declares the dealer's interfaces with which the cluster changes the active callee, without both callees running
// calls at once.

// Pingable is a callee that the router can ping, and disconnect if it stays silent.
type Pingable interface {
	// Probe pings the callee, and calls answered at its next input, which may never come. It reports false, and does
	// not call answered, if the callee cannot be pinged.
	Probe(answered func()) bool
	// Drop ends the connection of a silent callee.
	Drop(why string)
}
