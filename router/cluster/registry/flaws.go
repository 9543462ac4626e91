package registry

import "github.com/wamp-operator/wamp-operator/router/internal/base/flaw"

// Flaw is a defect that a test plants by switching off one of the cluster's safety mechanisms. It shows that the simulation
// detects the resulting violation. It must be set before the table is used.
type Flaw = flaw.Flaw

// These aliases are kept because they were released. Package flaw defines and documents all defects that tests can plant.
const (
	FlawNone             = flaw.None
	FlawNoFence          = flaw.NoFence
	FlawRotationReset    = flaw.RotationReset
	FlawNoPull           = flaw.NoListFetch
	FlawNoRejoin         = flaw.NoRejoin
	FlawReusedName       = flaw.ReusedName
	FlawNoAcks           = flaw.NoAcks
	FlawNoLease          = flaw.NoLease
	FlawNoRevocation     = flaw.NoRevocation
	FlawNoWitness        = flaw.LostDespiteLink
	FlawNoOwnershipCheck = flaw.NoOwnershipCheck
	FlawFoundAlone       = flaw.ServesBeforeDiscovery
	FlawNoMarks          = flaw.NoCrossPathOrdering
	FlawNoReadmission    = flaw.NoReadmission
	FlawSecretEjection   = flaw.EjectionNotReplicated
	FlawEndlessTerm      = flaw.EndlessTerm
	FlawBlindVote        = flaw.VoteDespiteActiveCallee
	FlawSplitService     = flaw.SplitService
	FlawIgnoredLease     = flaw.IgnoredLease
)
