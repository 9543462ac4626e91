package wampext

// NoLease is a key in ERROR.Details, with the value true, for a refused REGISTER. It states that the session cannot get the
// procedure's lease, the right to run the background job. Only after such a refusal may the client request the lease for
// another of its procedures instead.
const NoLease = "x_no_lease"
