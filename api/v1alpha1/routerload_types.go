package v1alpha1

// RouterLoad is what GET /v1/load on the administration port answers: the load of the declared
// procedures, as far as this replica counts it. Each call and each callee is counted by one replica,
// so the sums over all replicas are those of the cluster. A call on its way between two replicas is
// missing for that moment.
//
// GET /v1/load?watch=true answers one line of JSON with all declared procedures. Further lines have
// the procedures that changed. They come at most once a second, and at once when a call begins to
// wait for a procedure without callees. An empty line comes every 5 s when nothing changes.
type RouterLoad struct {
	// Complete reports that all declared procedures are listed.
	Complete bool `json:"complete,omitempty"`
	// Replica is the name of this replica.
	Replica string `json:"replica"`
	// Procedures are sorted by realm, URI and match. One that is no longer declared is listed once
	// more, with zeros.
	Procedures []RouterProcedureLoad `json:"procedures,omitempty"`
}

// RouterProcedureLoad is the load of one procedure.
type RouterProcedureLoad struct {
	Realm string      `json:"realm"`
	URI   string      `json:"uri"`
	Match MatchPolicy `json:"match"`
	// Service is the WampService.ID of the service that the procedure belongs to, if any. The load of a service is
	// the sum of all entries with its ID, so each call is in one entry only.
	Service string `json:"service,omitempty"`
	// Callees is the number of callees that are connected to this replica.
	Callees int `json:"callees"`
	// Running is the number of calls that these callees work on.
	Running int `json:"running"`
	// Waiting is the number of calls that have reached no callee yet. They are queued for a callee of
	// this replica, or their caller is connected to this replica and they are held (hold), wait for
	// the least busy callee, or keep their caller's connection from being read.
	Waiting int `json:"waiting"`
	// Unmet estimates how many more calls would be running if the queue had refused no call of a caller at
	// this replica.
	Unmet int `json:"unmet,omitempty"`
	// Answered is the total of calls by callers at this replica that callees have answered, with a result or an error.
	// Its growth shows calls that are too short to be seen running.
	Answered uint64 `json:"answered,omitempty"`
}
