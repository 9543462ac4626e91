package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RouterLinks is the response of GET /v1/links on the admin port: this router's links to the other routers. A router that
// gossip has discovered but that has no link is listed with Up false.
// +kubebuilder:object:generate=false
type RouterLinks struct {
	// Replica is the name of the responding router.
	Replica string `json:"replica"`
	// Links has an entry for each known process of another router.
	Links []RouterLinkState `json:"links,omitempty"`
}

// RouterLinkState describes the TCP link to one other router.
// +kubebuilder:object:generate=false
type RouterLinkState struct {
	// Replica is the other router's stable name, and Member identifies the current run of its process.
	Replica string `json:"replica"`
	Member  string `json:"member"`
	// Address is the link address that the other router has announced, or empty if unknown.
	Address string `json:"address,omitempty"`
	// Up is true if calls can be sent to the other router: the link is established and is receiving data.
	Up bool `json:"up"`
	// Via names the router that relays this link if the two routers cannot connect directly.
	Via string `json:"via,omitempty"`
	// Since is when the link came up, or when it broke.
	Since metav1.Time `json:"since,omitzero"`
	// SinceAgo is the time elapsed since Since, in microseconds.
	SinceAgo int64 `json:"sinceAgo,omitempty"`
}

// MaxRouterCallees is the maximum number of callees that a RouterCallees lists.
const MaxRouterCallees = 1000

// RouterCallees is the response of GET /v1/callees?realm=R&uri=U&match=M on the admin port. match defaults to exact. For an
// unregistered procedure, the list of callees is empty.
// +kubebuilder:object:generate=false
type RouterCallees struct {
	RouterProcedureState `json:",inline"`
	// Sessions describes the callees' sessions, in the order of Callees.
	Sessions []RouterSessionState `json:"sessions,omitempty"`
	// Omitted is how many callees beyond MaxRouterCallees there are.
	Omitted int `json:"omitted,omitempty"`
	// Deals is true if this router currently chooses the callees in the procedure's cluster-wide round-robin rotation.
	// LastTurn is then the Stamp of the callee that got the last call, or 0 if there was no call yet.
	Deals    bool   `json:"deals,omitempty"`
	LastTurn uint64 `json:"lastTurn,omitempty"`
}

// RouterSessionState identifies the client of a session. It is empty if the router does not know the session yet.
// +kubebuilder:object:generate=false
type RouterSessionState struct {
	AuthID   string `json:"authid,omitempty"`
	AuthRole string `json:"authrole,omitempty"`
}
