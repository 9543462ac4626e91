package v1alpha1

// RouterActivity is what GET /v1/activity on the admin port answers: what changes with each call. With
// registrations=ID,ID,… it has the rotations of these procedures, MaxRouterActivity at most.
type RouterActivity struct {
	// Replica is the name of the replica that answers.
	Replica string `json:"replica"`
	// Calls is the number of calls of this replica's callers that ended since it started, and Errors how
	// many of them ended with an ERROR.
	Calls  uint64 `json:"calls"`
	Errors uint64 `json:"errors"`
	// Open is the number of calls of this replica's callers that have no answer yet.
	Open int `json:"open"`
	// Rotations are those that this replica deals the turns of.
	Rotations []RouterRotation `json:"rotations,omitempty"`
}

// MaxRouterActivity is how many registrations GET /v1/activity takes.
const MaxRouterActivity = 200

// RouterRotation is the state of the rotation of a procedure.
type RouterRotation struct {
	Registration uint64 `json:"registration"`
	// Epoch grows when another replica continues the rotation, and Turns counts the turns of an epoch.
	Epoch uint64 `json:"epoch"`
	Turns uint64 `json:"turns"`
	// LastTurn is the stamp of the callee that got the last turn; 0 when there was none yet.
	LastTurn uint64 `json:"lastTurn"`
}

// RouterRealms is what GET /v1/realms on the admin port answers.
type RouterRealms struct {
	// Realms are the names of the served realms, sorted.
	Realms []string `json:"realms"`
}

// MaxRouterRealmItems is how many sessions and how many topics RouterRealm has at most.
const MaxRouterRealmItems = 500

// RouterRealm is what GET /v1/realm?realm=R on the admin port answers: the sessions and topics of a realm in the
// whole cluster. With match=TEXT it has those whose names contain the text.
type RouterRealm struct {
	Realm string `json:"realm"`
	// Sessions are sorted by authid, and Topics by URI. There may be more than are listed.
	Sessions     []RouterRealmSession `json:"sessions,omitempty"`
	SessionCount int                  `json:"sessionCount"`
	Topics       []RouterTopic        `json:"topics,omitempty"`
	TopicCount   int                  `json:"topicCount"`
}

// RouterRealmSession is a session of a realm.
type RouterRealmSession struct {
	RouterSessionState `json:",inline"`
	Session            uint64 `json:"session"`
	// Replica is the one that the client is connected to.
	Replica string `json:"replica"`
	// Instance is the name that the client has given itself, and Address where it has connected from.
	Instance string `json:"instance,omitempty"`
	Address  string `json:"address,omitempty"`
	// Joined is when the session began, in seconds since 1970. Only the answer of its own router has it.
	Joined int64 `json:"joined,omitempty"`
}

// RouterTopic is a topic, or a pattern, that has subscribers.
type RouterTopic struct {
	Topic       string      `json:"topic"`
	Match       MatchPolicy `json:"match"`
	Subscribers int         `json:"subscribers"`
}
