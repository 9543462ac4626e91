package registry

import "github.com/wamp-operator/wamp-operator/router/internal/base/flaw"

// Flaw switches off one of the mechanisms that keep the cluster's promises. Only tests set one,
// before the table is in use. They show that the simulation detects what the mechanism prevents.
type Flaw = flaw.Flaw

// The released names of flaws. Package flaw describes them, and has all others.
const (
	FlawNone             = flaw.None
	FlawNoFence          = flaw.NoFence
	FlawRotationReset    = flaw.RotationReset
	FlawNoPull           = flaw.NoPull
	FlawNoRejoin         = flaw.NoRejoin
	FlawReusedName       = flaw.ReusedName
	FlawNoAcks           = flaw.NoAcks
	FlawNoLease          = flaw.NoLease
	FlawNoRevocation     = flaw.NoRevocation
	FlawNoWitness        = flaw.NoWitness
	FlawNoOwnershipCheck = flaw.NoOwnershipCheck
	FlawFoundAlone       = flaw.FoundAlone
	FlawNoMarks          = flaw.NoMarks
	FlawNoReadmission    = flaw.NoReadmission
	FlawSecretEjection   = flaw.SecretEjection
	FlawEndlessTerm      = flaw.EndlessTerm
	FlawBlindVote        = flaw.BlindVote
	FlawSplitService     = flaw.SplitService
	FlawIgnoredLease     = flaw.IgnoredLease
)
