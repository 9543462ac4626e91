package control

import "github.com/wamp-operator/wamp-operator/router/internal/failover/election"

// CheckElection returns an error if the election of active callees violates one of its invariants. Tests call it between
// inputs.
func CheckElection(m *Machine) error { return election.Check(m.Failover.election) }
