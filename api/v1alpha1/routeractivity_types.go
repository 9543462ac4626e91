package v1alpha1

// RouterActivity is the response of GET /v1/activity on the admin port: the counters that change with each call. With the
// query registrations=ID,ID,… it includes the round-robin state of up to MaxRouterActivity procedures.
// +kubebuilder:object:generate=false
type RouterActivity struct {
	// Replica is the name of the responding router.
	Replica string `json:"replica"`
	// Calls is the number of calls by this router's callers that have ended since the router started. Errors is how many of
	// them ended with an ERROR.
	Calls  uint64 `json:"calls"`
	Errors uint64 `json:"errors"`
	// Open is the number of calls by this router's callers that have no answer yet.
	Open int `json:"open"`
	// Rotations holds the round-robin state of the requested procedures for which this router chooses the next callee.
	Rotations []RouterRotation `json:"rotations,omitempty"`
}

// MaxRouterActivity is the maximum number of registration IDs in a request for GET /v1/activity.
const MaxRouterActivity = 200

// RouterRotation is the state of a procedure's round-robin rotation.
// +kubebuilder:object:generate=false
type RouterRotation struct {
	Registration uint64 `json:"registration"`
	// Epoch grows when another router takes over the rotation. Turns counts the calls assigned to callees since then.
	Epoch uint64 `json:"epoch"`
	Turns uint64 `json:"turns"`
	// LastTurn is the RouterCalleeState.Stamp of the callee that got the last call, or 0 if there was no call yet.
	LastTurn uint64 `json:"lastTurn"`
}

// RouterRealms is the response of GET /v1/realms on the admin port.
// +kubebuilder:object:generate=false
type RouterRealms struct {
	// Realms are the names of the served realms, sorted.
	Realms []string `json:"realms"`
}

// MaxRouterRealmItems is the maximum length of RouterRealm.Sessions and of RouterRealm.Topics.
const MaxRouterRealmItems = 500

// RouterRealm is the response of GET /v1/realm?realm=R on the admin port: a realm's sessions and topics in the whole
// cluster. With match=TEXT it lists only those whose names contain TEXT.
// +kubebuilder:object:generate=false
type RouterRealm struct {
	Realm string `json:"realm"`
	// Sessions are sorted by authid, and Topics by URI. There may be more than are listed.
	Sessions     []RouterRealmSession `json:"sessions,omitempty"`
	SessionCount int                  `json:"sessionCount"`
	Topics       []RouterTopic        `json:"topics,omitempty"`
	TopicCount   int                  `json:"topicCount"`
}

// RouterRealmSession is a session of a realm.
// +kubebuilder:object:generate=false
type RouterRealmSession struct {
	RouterSessionState `json:",inline"`
	Session            uint64 `json:"session"`
	// Replica is the name of the router that the client is connected to.
	Replica string `json:"replica"`
	// Instance is the name that the client has given itself, and Address where it has connected from.
	Instance string `json:"instance,omitempty"`
	Address  string `json:"address,omitempty"`
	// Joined is when the session began, in seconds since 1970. Only the session's own router reports it.
	Joined int64 `json:"joined,omitempty"`
}

// RouterTopic is a topic, or a pattern, that has subscribers.
// +kubebuilder:object:generate=false
type RouterTopic struct {
	Topic       string      `json:"topic"`
	Match       MatchPolicy `json:"match"`
	Subscribers int         `json:"subscribers"`
}
