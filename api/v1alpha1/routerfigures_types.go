package v1alpha1

// RouterFigures is the response of GET /v1/figures on the admin port: this router's call statistics for declared procedures.
// The counters are cumulative, so readers compute rates by subtracting an earlier response.
//
// GET /v1/figures?realm=R&uri=U&match=M returns only that procedure, including its callees at this router. match defaults to
// exact.
// +kubebuilder:object:generate=false
type RouterFigures struct {
	// Replica is the name of the responding router.
	Replica string `json:"replica"`
	// Procedures are sorted by realm, URI and match.
	Procedures []RouterProcedureFigures `json:"procedures,omitempty"`
}

// RouterProcedureFigures holds one router's call statistics for one procedure.
// +kubebuilder:object:generate=false
type RouterProcedureFigures struct {
	// RouterProcedureLoad holds the current load, as in GET /v1/load.
	RouterProcedureLoad `json:",inline"`
	// Outcomes counts the calls of this router's callers by outcome. The keys are the outcomes of the metric
	// wamp_router_procedure_calls_total.
	Outcomes map[string]uint64 `json:"outcomes,omitempty"`
	// Times is a histogram of the durations from CALL to the answer.
	Times RouterTimes `json:"times"`
	// Sessions holds the statistics of up to 1000 callees that are connected to this router.
	Sessions []RouterCalleeFigures `json:"sessions,omitempty"`
	// Traffic holds the statistics of this router's callees, grouped by entry of spec.traffic. It is empty if spec.traffic
	// is unset.
	Traffic []RouterTrafficFigures `json:"traffic,omitempty"`
	// Backlog is the part of Waiting that waits for callees at their concurrency limit, and BacklogMillis is how long
	// the oldest of these calls has waited.
	Backlog       int   `json:"backlog,omitempty"`
	BacklogMillis int64 `json:"backlogMillis,omitempty"`
	// RecentRefusals is the number of calls that the queue has refused in the last minute.
	RecentRefusals uint64 `json:"recentRefusals,omitempty"`
	// Remedy is advice on which settings would relieve the overload. It is empty if Backlog and RecentRefusals are 0.
	Remedy string `json:"remedy,omitempty"`
}

// RouterTrafficFigures holds the call statistics of the callees that match one entry of spec.traffic.
// +kubebuilder:object:generate=false
type RouterTrafficFigures struct {
	// Instances is the name pattern in the entry of spec.traffic. It is empty for the callees that match no entry.
	Instances string `json:"instances,omitempty"`
	// Errors, Timeouts and Times are as in RouterCalleeFigures, and include callees that have left.
	Errors   uint64      `json:"errors"`
	Timeouts uint64      `json:"timeouts"`
	Times    RouterTimes `json:"times"`
}

// RouterCalleeFigures holds the call statistics of one callee.
// +kubebuilder:object:generate=false
type RouterCalleeFigures struct {
	Session uint64 `json:"session"`
	AuthID  string `json:"authid,omitempty"`
	// Peer is the address of the client, as the router sees it.
	Peer string `json:"peer,omitempty"`
	// Running is the number of calls that the callee is working on, and Waiting the number queued for it.
	Running int `json:"running"`
	Waiting int `json:"waiting"`
	// Errors is the number of calls that the callee answered with ERROR, and Timeouts the number that timed out while it had
	// them.
	Errors   uint64 `json:"errors"`
	Timeouts uint64 `json:"timeouts"`
	// Times is a histogram of the durations from INVOCATION until the callee answered or the router ended the call.
	Times RouterTimes `json:"times"`
}

// RouterTimes is a histogram of durations.
// +kubebuilder:object:generate=false
type RouterTimes struct {
	// Count is the number of all durations, and Short the number of durations up to 2^-14 s (61 µs).
	Count uint64 `json:"count"`
	Short uint64 `json:"short,omitempty"`
	// Seconds is the sum of all durations.
	Seconds float64 `json:"seconds"`
	// Buckets counts the durations that are not in Short. Bucket N covers those above 2^((N-1)/4) s, up to 2^(N/4) s.
	Buckets map[int]int64 `json:"buckets,omitempty"`
}
