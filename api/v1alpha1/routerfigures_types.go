package v1alpha1

// RouterFigures is what GET /v1/figures on the administration port answers: what became of the calls of
// declared procedures, as far as this replica counts it. Counts grow from when the router began to count
// them, so readers subtract those of an earlier answer.
//
// GET /v1/figures?realm=R&uri=U&match=M answers that procedure only, with its callees at this replica;
// match is exact when it is absent.
type RouterFigures struct {
	// Replica is the name of this replica.
	Replica string `json:"replica"`
	// Procedures are sorted by realm, URI and match.
	Procedures []RouterProcedureFigures `json:"procedures,omitempty"`
}

// RouterProcedureFigures are the figures of one procedure.
type RouterProcedureFigures struct {
	// RouterProcedureLoad is what GET /v1/load has.
	RouterProcedureLoad `json:",inline"`
	// Outcomes are the numbers of calls by callers at this replica, by the outcomes that the metric
	// wamp_router_procedure_calls_total has.
	Outcomes map[string]uint64 `json:"outcomes,omitempty"`
	// Times are from CALL to the answer.
	Times RouterTimes `json:"times"`
	// Sessions are the callees that are connected to this replica, 1000 at most.
	Sessions []RouterCalleeFigures `json:"sessions,omitempty"`
	// Traffic has the figures of the callees at this replica by entry of traffic. It is empty without that field.
	Traffic []RouterTrafficFigures `json:"traffic,omitempty"`
	// Backlog is the part of Waiting that waits for callees at their concurrency limit, and BacklogMillis is how long
	// the oldest of these calls has waited.
	Backlog       int   `json:"backlog,omitempty"`
	BacklogMillis int64 `json:"backlogMillis,omitempty"`
	// RecentRefusals is the number of calls that the queue has refused in the last minute.
	RecentRefusals uint64 `json:"recentRefusals,omitempty"`
	// Remedy names the settings that would help, in sentences. It is empty without a backlog and recent refusals.
	Remedy string `json:"remedy,omitempty"`
}

// RouterTrafficFigures are the figures of the callees that one entry of traffic applies to.
type RouterTrafficFigures struct {
	// Instances is the field of the entry. It is empty for the callees that match no entry.
	Instances string `json:"instances,omitempty"`
	// Errors, Timeouts and Times are as in RouterCalleeFigures, and include callees that have left.
	Errors   uint64      `json:"errors"`
	Timeouts uint64      `json:"timeouts"`
	Times    RouterTimes `json:"times"`
}

// RouterCalleeFigures are the figures of one callee.
type RouterCalleeFigures struct {
	Session uint64 `json:"session"`
	AuthID  string `json:"authid,omitempty"`
	// Peer is the address of the client, as the router sees it.
	Peer string `json:"peer,omitempty"`
	// Running is the number of calls that it works on, and Waiting that of calls queued for it.
	Running int `json:"running"`
	Waiting int `json:"waiting"`
	// Errors is the number of calls that it answered with ERROR, and Timeouts that of calls that were
	// taken from it because their timeout was over.
	Errors   uint64 `json:"errors"`
	Timeouts uint64 `json:"timeouts"`
	// Times are from INVOCATION to the answer, or until the call was taken from it.
	Times RouterTimes `json:"times"`
}

// RouterTimes are durations, counted in buckets.
type RouterTimes struct {
	// Count is the number of all durations, and Short that of those up to 2^-14 s (61 µs).
	Count uint64 `json:"count"`
	Short uint64 `json:"short,omitempty"`
	// Seconds is their sum.
	Seconds float64 `json:"seconds"`
	// Buckets are the others. Bucket N has durations above 2^((N-1)/4) s, up to 2^(N/4) s.
	Buckets map[int]int64 `json:"buckets,omitempty"`
}
