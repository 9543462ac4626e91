package v1alpha1

// RouterLoad is the response of GET /v1/load on the admin port: this router's part of the load of the declared procedures.
// Each call and each callee is counted by exactly one router, so the sum over all routers is the cluster's load. A call in
// transit between two routers is briefly not counted.
//
// GET /v1/load?watch=true answers one line of JSON with all declared procedures. Further lines have
// the procedures that changed. They come at most once a second, and at once when a call begins to
// wait for a procedure without callees. An empty line comes every 5 s when nothing changes.
// +kubebuilder:object:generate=false
type RouterLoad struct {
	// Complete is true if this line lists all declared procedures, and not only those that changed.
	Complete bool `json:"complete,omitempty"`
	// Replica is the name of the responding router.
	Replica string `json:"replica"`
	// Procedures are sorted by realm, URI and match. One that is no longer declared is listed once
	// more, with zeros.
	Procedures []RouterProcedureLoad `json:"procedures,omitempty"`
}

// RouterProcedureLoad holds one router's counts of a procedure's callees and calls.
// +kubebuilder:object:generate=false
type RouterProcedureLoad struct {
	Realm string      `json:"realm"`
	URI   string      `json:"uri"`
	Match MatchPolicy `json:"match"`
	// Service is the WampService.ID of the service that the procedure belongs to, if any. The load of a service is
	// the sum of all entries with its ID, so each call is in one entry only.
	Service string `json:"service,omitempty"`
	// Callees is the number of callees that are connected to this replica.
	Callees int `json:"callees"`
	// Running is the number of calls that this router's callees are working on.
	Running int `json:"running"`
	// Waiting is the number of calls that have not reached a callee yet. It includes the calls queued for this router's
	// callees. It also includes the calls of this router's callers that wait for a callee to register (spec.hold), wait for
	// the least busy callee, or have paused the reading of the caller's connection.
	Waiting int `json:"waiting"`
	// Unmet estimates how many more calls would be running if the queue had refused no call of a caller at
	// this replica.
	Unmet int `json:"unmet,omitempty"`
	// Answered is the total of calls by callers at this replica that callees have answered, with a result or an error.
	// Its growth shows calls that are too short to be seen running.
	Answered uint64 `json:"answered,omitempty"`
}
