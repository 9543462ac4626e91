package v1alpha1

// Condition types. Every condition carries observedGeneration and, unless it is True, a message
// that says what to do.
const (
	// ConditionAccepted is True if the object's WampCluster exists and allows it, and no older object conflicts with it.
	ConditionAccepted = "Accepted"
	// ConditionResolvedRefs is True if the Secrets and keys that a WampRealm refers to exist. A missing Secret affects only
	// the principal that uses it. For webhooks and for a WampProcedure with http, the WampCluster must also allow the host.
	ConditionResolvedRefs = "ResolvedRefs"
	// ConditionProgrammed is True if every ready router serves this generation of the object.
	ConditionProgrammed = "Programmed"
	// ConditionAvailable is True if calls can be answered: a WampProcedure has a callee, or a WampCluster has a ready
	// router.
	ConditionAvailable = "Available"
	// ConditionRedundant is True if a WampProcedure has the standbys that it asks for, or if a majority of a WampCluster's
	// routers would survive the loss of any one node or zone.
	ConditionRedundant = "Redundant"
	// ConditionProgressing is True while the operator is bringing a WampCluster in line with its spec, as in a rollout.
	ConditionProgressing = "Progressing"
	// ConditionConsistent is True if all routers of a WampCluster have the same lists of callees.
	ConditionConsistent = "Consistent"
	// ConditionResourcesSufficient is True unless a router of the WampCluster was OOM-killed recently, or reports that its
	// CPU limit delays its heartbeats.
	ConditionResourcesSufficient = "ResourcesSufficient"
	// ConditionStalled is True if the operator cannot make progress until a user intervenes. Its message says what to
	// change. Generic tools such as kstatus treat it as a failure.
	ConditionStalled = "Stalled"
	// ConditionReady summarizes the other conditions, for generic tools.
	ConditionReady = "Ready"
)
