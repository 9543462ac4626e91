package refusals

// NoLease is the detail of the ERROR for a REGISTER which states that the session can have no lease of the procedure. Its
// value is true. Only then may a job take the lease of the next procedure of its program instead.
const NoLease = "x_no_lease"
