package registry

// Flaw switches off one of the mechanisms that keep the cluster's promises. Only tests set one,
// before the table is in use. They show that the simulation detects what the mechanism prevents.
type Flaw uint8

const (
	FlawNone             Flaw = iota
	FlawNoFence               // turns and grants of replaced owners are accepted
	FlawRotationReset         // a new owner restarts the rotation
	FlawNoPull                // a gap in a list is not repaired
	FlawNoRejoin              // addresses of lost members are not tried again
	FlawReusedName            // a restarted member keeps its old name
	FlawNoAcks                // REGISTERED does not wait for the other replicas
	FlawNoLease               // an owner in the minority continues to deal turns and to grant registrations
	FlawNoRevocation          // two callees of a procedure with policy single both stay after a split has healed
	FlawNoWitness             // a member is given up although another one has a link to it
	FlawNoOwnershipCheck      // an owner that was paused continues without checking that it still is the owner
	FlawFoundAlone            // a replica serves after ten seconds with the replicas that it found
	FlawNoMarks               // calls that take different paths may overtake each other
	FlawNoReadmission         // an ejected callee never gets calls again
	FlawSecretEjection        // the other members do not apply ejections
	FlawEndlessTerm           // the callee of an exclusive procedure keeps its term without a majority
	FlawBlindVote             // members vote for a callee while another one may hold the procedure
	FlawSplitService          // each procedure of a service has its own election
	FlawIgnoredLease          // a callee becomes active while the lease of another one lasts
)

// Is reports whether f is flaw and in effect. Without the build tag "flaws" it is constantly
// false, so the compiler removes the flawed branches.
func (f Flaw) Is(flaw Flaw) bool { return flawsBuilt && f == flaw }
