package view

import "time"

// MaxOpenCalls is the maximum number of open calls in one response of GET /v1/calls.
const MaxOpenCalls = 200

// OpenCalls is the response of GET /v1/calls: the open calls of this router's callers, the oldest first. The parameter
// "realm" selects one realm. The parameter "procedure" selects the calls whose called or declared URI contains its text, and
// all calls of undeclared procedures.
type OpenCalls struct {
	Calls []OpenCall `json:"calls"`
	// Omitted is the number of younger calls beyond MaxOpenCalls.
	Omitted int `json:"omitted,omitempty"`
}

// OpenCall describes a call that has no final answer yet, without its payload.
type OpenCall struct {
	Realm string `json:"realm"`
	// DeclaredURI is the declared URI or pattern under which the call is counted. It is empty for an undeclared procedure.
	DeclaredURI string `json:"declared,omitempty"`
	Session     uint64 `json:"session"`
	// Caller is the caller's instance name, or else its authid.
	Caller     string  `json:"caller"`
	AgeSeconds float64 `json:"ageSeconds"`
	// LocalID and RemoteID identify the call in a request for GET /v1/deliveries, which returns its callee. LocalID is valid
	// at the caller's router, and RemoteID at any other router.
	LocalID  string `json:"here"`
	RemoteID string `json:"elsewhere,omitempty"`
}

// Deliveries is the response of GET /v1/deliveries?call=NAME&call=…. It maps the name of each requested call that is at one
// of this router's callees to its Delivery. Tools must ask for it because a caller's router does not know which callee
// another router has chosen.
type Deliveries map[string]Delivery

// Delivery describes a call as the callee's router sees it.
type Delivery struct {
	Procedure string `json:"procedure"`
	// Instance is the callee's instance name, or else its authid.
	Instance string `json:"instance"`
	// Running is false while the call is queued for the callee.
	Running bool `json:"running"`
	// Ended and RanSeconds are set only for the query ended=true, which returns calls that ended with an error or were slow.
	Ended      time.Time `json:"ended,omitzero"`
	RanSeconds float64   `json:"ranSeconds,omitempty"`
}
