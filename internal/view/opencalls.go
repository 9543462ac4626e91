package view

import "time"

// MaxOpenCalls is how many calls an answer has at most.
const MaxOpenCalls = 200

// OpenCalls is what GET /v1/calls answers: the open calls of this router's callers, the oldest first. The parameters
// realm and procedure select those of a realm, and those whose called or declared URI contains a text or that have no
// declaration.
type OpenCalls struct {
	Calls []OpenCall `json:"calls"`
	// Omitted is the number of younger calls beyond MaxOpenCalls.
	Omitted int `json:"omitted,omitempty"`
}

// OpenCall is an open call, without its payload.
type OpenCall struct {
	Realm string `json:"realm"`
	// Declared is the URI or pattern of the declaration that counts the call; empty without one.
	Declared string `json:"declared,omitempty"`
	Session  uint64 `json:"session"`
	// Caller is the instance of the caller, else its authid.
	Caller     string  `json:"caller"`
	AgeSeconds float64 `json:"ageSeconds"`
	// Here names the call at a callee of this router, and Elsewhere at a callee of another one.
	Here      string `json:"here"`
	Elsewhere string `json:"elsewhere,omitempty"`
}

// Deliveries is what GET /v1/deliveries?call=NAME&call=… answers: those of the named calls that a callee of this
// router has, by name. The router of a caller does not know which callee another router has chosen.
type Deliveries map[string]Delivery

// Delivery is a call at its callee.
type Delivery struct {
	Procedure string `json:"procedure"`
	// Instance is the instance of the callee, else its authid.
	Instance string `json:"instance"`
	// Running is false while the call is queued for the callee.
	Running bool `json:"running"`
	// Ended and RanSeconds are set in the answer to ended=true, which has the calls that ended with an error or late.
	Ended      time.Time `json:"ended,omitzero"`
	RanSeconds float64   `json:"ranSeconds,omitempty"`
}
