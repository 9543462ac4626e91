package oracle

// This file is the place for known faults of the previous release, which a run with both releases must not blame on
// this one. Each is a method of run that a rule consults, and applies only where run.mixed or session.previous is set.
// Review them when the previous release changes. No rule of the oracle needs an exception for the present one.
