package v1alpha1

// RouterState is one line of a router's state stream: GET /v1/state on the admin port
// answers one line of JSON that is complete; GET /v1/state?watch=true goes on with a line
// each time something changed (at most one every 50 ms), and an empty line every 5 s when
// nothing did. The first line of a stream has Complete true and holds everything; later ones
// hold Router whenever it changed and the procedures that changed. With procedures=declared only those
// procedures are in it that a WampProcedure declares, and with procedures=none no procedures. Services
// are listed like procedures, except with procedures=none.
type RouterState struct {
	// Complete reports whether this line lists all procedures and services, and not only those that changed.
	Complete bool `json:"complete,omitempty"`
	// Router describes the router that wrote this line.
	Router *RouterReplicaState `json:"router,omitempty"`
	// Procedures are registrations as this replica knows them, cluster-wide; one without
	// callees is gone.
	Procedures []RouterProcedureState `json:"procedures,omitempty"`
	// Services are the WampServices as this replica knows them, cluster-wide; one without instances is gone.
	Services []RouterServiceState `json:"services,omitempty"`
}

// RouterReplicaState describes one replica as it sees itself.
type RouterReplicaState struct {
	// Replica is its name (the pod's name) and Member the name it has in the cluster for
	// this run of the process: the replica's name and a random boot id.
	Replica string `json:"replica"`
	Member  string `json:"member"`
	// Version is the version of the router's binary.
	Version string `json:"version"`
	// Ready: joined, configuration loaded, not draining.
	Ready    bool `json:"ready"`
	Draining bool `json:"draining"`
	// Documents is what the replica serves now.
	Documents RouterDocumentsState `json:"documents"`
	// Members are the replicas it sees alive, itself included, by replica name, sorted.
	Members []string `json:"members"`
	// ListHash is a hash of every registration it knows: equal on all replicas at rest.
	ListHash string `json:"listHash"`
	Sessions int    `json:"sessions"`
	// Minority: with partitionPolicy Majority, this replica has not been able to reach more than
	// half of the replicas; it refuses registrations and rotations of the cluster.
	Minority bool `json:"minority,omitempty"`
	// Surplus describes, with partitionPolicy Majority, that routers run for which spec.replicas has no room. It is empty
	// otherwise, and also for the one numbered router that a step of scaling adds or removes, while all others run.
	Surplus string `json:"surplus,omitempty"`
	// Keys are fingerprints of the keys of gossip and links that it accepts, the one it uses first:
	// the first 16 hexadecimal digits of their SHA-256. Empty when these are in the clear.
	Keys []string `json:"keys,omitempty"`
	// KeysError is the reason why the router cannot use the current key file. It is empty if the file is in use.
	KeysError string `json:"keysError,omitempty"`
	// Waiting is what the replica waits for before it serves with the others; empty when it does.
	Waiting string `json:"waiting,omitempty"`
	// Lookup is what is wrong with the host names by which the replica looks for others; absent when
	// each address behind them led to a replica.
	Lookup *RouterLookupState `json:"lookup,omitempty"`
	// UnknownTokenKeys has, by issuer, when a token last came whose key the replica does not have, in
	// seconds since 1970. The operator reads the keys of the issuer again when the time changes.
	UnknownTokenKeys map[string]int64 `json:"unknownTokenKeys,omitempty"`
	// CPUShortage describes how much the router was throttled by its CPU limit in the last ten minutes. It is empty
	// unless the throttling delayed heartbeats.
	CPUShortage string `json:"cpuShortage,omitempty"`
	// Features are the parts of the API that this router supports and that routers before 0.4.0 ignore.
	Features []RouterFeature `json:"features,omitempty"`
	// RefusedRegistrations has the latest refused REGISTER of each declared procedure within the last hour, the newest
	// first. At most 50.
	RefusedRegistrations []RouterRefusedRegistration `json:"refusedRegistrations,omitempty"`
}

// RouterRefusedRegistration is a REGISTER that a router has refused.
type RouterRefusedRegistration struct {
	Realm string      `json:"realm"`
	URI   string      `json:"uri"`
	Match MatchPolicy `json:"match"`
	// Service is the WampService.ID of the service that the procedure belongs to, if any.
	Service string `json:"service,omitempty"`
	// Reason is the text of the error that the client got.
	Reason string `json:"reason"`
	// At is the time in seconds since 1970. While the refusal is repeated, it advances once a minute.
	At int64 `json:"at"`
}

// RouterLookupState is what is wrong with the host names of the other replicas.
type RouterLookupState struct {
	// Error is why a name has no address: there is none, or DNS does not answer.
	Error string `json:"error,omitempty"`
	// Unreached are IP addresses behind the names at which no replica answers, ten at most.
	Unreached []string `json:"unreached,omitempty"`
}

// RouterDocumentsState describes the documents that a router serves.
type RouterDocumentsState struct {
	// Hash is the result of HashDocuments for the files that are served.
	Hash string `json:"hash"`
	// Error is the reason why the newest files were refused, with file and line. It is empty if they are served.
	Error string `json:"error,omitempty"`
	// Warnings is what does not keep the documents from being served: a line for each principal
	// that cannot log in, because its Secret is missing, say, and for each field of procedures that
	// this version of the router does not know. At most 20 lines.
	Warnings string `json:"warnings,omitempty"`
}

// RouterProcedureState is one procedure and its callees.
type RouterProcedureState struct {
	Realm        string              `json:"realm"`
	URI          string              `json:"uri"`
	Match        MatchPolicy         `json:"match"`
	Invoke       InvocationPolicy    `json:"invoke"`
	Registration uint64              `json:"registration"`
	Callees      []RouterCalleeState `json:"callees,omitempty"`
	// ChangedAgo is the age of the change of the callees, in microseconds, when this line of a stream is
	// written. The first line does not have it.
	ChangedAgo int64 `json:"changedAgo,omitempty"`
	// Active is the stamp of the active callee of single, first or last, or during a change that of the
	// next one. It is 0 if the router does not report it.
	Active uint64 `json:"active,omitempty"`
	// Term identifies the activation of that callee; 0 without failover, and until it is activated.
	Term uint64 `json:"term,omitempty"`
	// ActiveChanges are the last changes of the active callee of a declared procedure, at most 8, the
	// oldest first.
	ActiveChanges []RouterActiveChange `json:"activeChanges,omitempty"`
	// Service is the WampService.ID of the service that the procedure belongs to, if any.
	Service string `json:"service,omitempty"`
	// Lease is the state of the active callee's lease.
	Lease LeaseState `json:"lease,omitempty"`
}

// RouterCalleeState is one callee, in the order of the list.
type RouterCalleeState struct {
	// Stamp orders the callees of a procedure the same way on every replica; it is about
	// the time of the registration in microseconds since 1970.
	Stamp   uint64 `json:"stamp"`
	Replica string `json:"replica"`
	Session uint64 `json:"session"`
	// EjectedUntil is when an ejected callee gets calls again, in seconds since 1970; 0 for others.
	EjectedUntil int64 `json:"ejectedUntil,omitempty"`
	// EjectionIgnored reports that the callee gets calls although it is ejected, because too many callees are
	// ejected. EjectedUntil is 0 then. It is never set for a procedure's only callee, or by routers before 0.6.0.
	EjectionIgnored bool `json:"ejectionIgnored,omitempty"`
	// Instance, AuthID and Address describe the callee's session.
	Instance string `json:"instance,omitempty"`
	AuthID   string `json:"authid,omitempty"`
	Address  string `json:"address,omitempty"`
	// Unreachable reports that the callee's host does not acknowledge TCP.
	Unreachable bool `json:"unreachable,omitempty"`
	// Away reports that the callee was sent away, and its place is kept.
	Away bool `json:"away,omitempty"`
	// Traffic is the field instances of the entry of traffic that applies to the callee, if any. Drained reports
	// that its percent is 0.
	Traffic string `json:"traffic,omitempty"`
	Drained bool   `json:"drained,omitempty"`
	// PodNamespace is the namespace of the callee's ServiceAccount token, if that token is bound to a pod. Instance
	// is then the name of that pod. It never comes from what a client merely states.
	PodNamespace string `json:"podNamespace,omitempty"`
}
