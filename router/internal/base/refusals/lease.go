package refusals

// NoLease is a key in ERROR.Details, with the value true, for a refused REGISTER. It states that the session cannot get the
// procedure's lease. Only then may the client's job request the lease of its next procedure instead.
const NoLease = "x_no_lease"
