package simulation

// withFaults returns a simOption with only the given faults, and without clock skew.
func withFaults(faults simFaults) simOption {
	return func(w *simCluster) { w.faults, w.net.skew = faults, 0 }
}

func withAllSidesPolicy(faults simFaults) simOption {
	return func(w *simCluster) {
		withFaults(faults)(w)
		w.net.quorum = 0
	}
}

func withMajorityPolicy(faults simFaults) simOption {
	return func(w *simCluster) {
		withFaults(faults)(w)
		w.net.quorum = w.size
	}
}
