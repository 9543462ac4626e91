package contract

// QuiescingCallee is a callee whose registrations can be withdrawn while its REGISTERs still wait for the cluster.
type QuiescingCallee interface {
	// Quiescing reports whether the session is about to end. It is true before its registrations are withdrawn.
	Quiescing() bool
}
