package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Action is an operation that a permission allows. disclose allows the options disclose_me of CALL and PUBLISH, and
// disclose_caller of REGISTER.
// +kubebuilder:validation:Enum=call;register;publish;subscribe;disclose
type Action string

const (
	ActionCall      Action = "call"
	ActionRegister  Action = "register"
	ActionPublish   Action = "publish"
	ActionSubscribe Action = "subscribe"
	ActionDisclose  Action = "disclose"
)

// Disclosure controls when the identity of a caller or publisher is disclosed.
// +kubebuilder:validation:Enum=Asked;Always
type Disclosure string

const (
	// DiscloseAsked discloses the identity only if a client asks for that with disclose_me or disclose_caller.
	DiscloseAsked Disclosure = "Asked"
	// DiscloseAlways discloses the identity in every call and event.
	DiscloseAlways Disclosure = "Always"
)

// PatternMatch specifies how the URI of a permission is compared with the URI of a request.
// +kubebuilder:validation:Enum=exact;prefix;wildcard
type PatternMatch string

const (
	PatternExact    PatternMatch = "exact"
	PatternPrefix   PatternMatch = "prefix"
	PatternWildcard PatternMatch = "wildcard"
)

// Dialect selects the behavior where another router differs from the WAMP specification.
// +kubebuilder:validation:Enum=WAMP;Crossbar
type Dialect string

const (
	DialectWAMP     Dialect = "WAMP"
	DialectCrossbar Dialect = "Crossbar"
)

// IDScope selects whether sessions share the id of a registration or subscription.
// +kubebuilder:validation:Enum=Shared;PerSession
type IDScope string

const (
	// IDsShared assigns the same id to all callees of a procedure, and the same id to all subscribers of a topic.
	IDsShared IDScope = "Shared"
	// IDsPerSession assigns different ids to each session.
	IDsPerSession IDScope = "PerSession"
)

// SessionMoves selects whether a busy client may continue at another router while its router stops.
// +kubebuilder:validation:Enum=Enabled;Disabled
type SessionMoves string

const (
	// SessionMovesEnabled lets the client continue in a new session while its open calls finish.
	SessionMovesEnabled SessionMoves = "Enabled"
	// SessionMovesDisabled keeps the client in its session until its open calls have finished.
	SessionMovesDisabled SessionMoves = "Disabled"
)

// Permission allows a role actions on matching URIs.
// +kubebuilder:validation:XValidation:rule="!has(self.disclose) || self.disclose != 'Always' || self.allow.exists(a, a == 'call' || a == 'publish')",message="disclose: Always requires call or publish in allow",fieldPath=".disclose"
// +kubebuilder:validation:XValidation:rule="self.match != 'exact' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="with match: exact, must be a URI of dot-separated components, without white space and '#', for example com.example.add",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'prefix' || self.uri.matches('^([^\\\\s.#]+[.])*[^\\\\s.#]*$')",message="with match: prefix, must be the beginning of a URI, for example com.example. (an empty uri matches every URI)",fieldPath=".uri"
// +kubebuilder:validation:XValidation:rule="self.match != 'wildcard' || self.uri.matches('^[^\\\\s#]+$')",message="with match: wildcard, must be a URI in which an empty component stands for any, for example com..add",fieldPath=".uri"
type Permission struct {
	// uri or pattern. With match: prefix it is compared character by character, so that
	// "com.example" also matches com.examples.add and "com.example." does not; "" matches
	// everything. The component {authid} stands for the client's authenticated authid, and {attribute:NAME}
	// for the value of one of its attributes. A role can use one attribute.
	// +required
	// +kubebuilder:validation:MaxLength=255
	URI string `json:"uri"`
	// match specifies how uri is compared.
	// +optional
	// +kubebuilder:default=exact
	Match PatternMatch `json:"match,omitempty"`
	// allow lists the allowed actions. An empty list denies all, which lets a specific permission override a broader
	// one.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=5
	// +kubebuilder:validation:XValidation:rule="self.all(a, self.exists_one(b, a == b))",message="must not contain duplicates"
	Allow []Action `json:"allow"`
	// disclose controls when callers and publishers are identified to callees and subscribers. Always identifies them
	// in every call and event that this permission allows, even if they ask not to be. With Asked, the default, they
	// are identified only if a client sets disclose_me or disclose_caller, and its role allows the action disclose.
	// +optional
	Disclose Disclosure `json:"disclose,omitempty"`
}

// Role is a named set of permissions. A request that no permission of the role allows is
// refused with wamp.error.not_authorized.
type Role struct {
	// name of the role, as clients see it in WELCOME.Details.authrole.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$')",message="must be a role name of letters, digits, '-', '_' and '.', with a letter or digit first and last, for example frontend"
	Name string `json:"name"`
	// trustLevel is an application-defined number from 0 to 1000000, sent as Details.trustlevel with the role's calls
	// and events. If unset, none is sent.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 1000000",message="must be between 0 and 1000000"
	TrustLevel *int32 `json:"trustLevel,omitempty"`
	// permissions lists the permissions of the role. A role without any can only join.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=128
	Permissions []Permission `json:"permissions,omitempty"`
	// authorizer is asked about URIs that no permission of this role matches.
	// +optional
	Authorizer *Authorizer `json:"authorizer,omitempty"`
}

// AnonymousAccess admits unauthenticated clients.
type AnonymousAccess struct {
	// role is the role of anonymous clients.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:MinLength=1
	Role string `json:"role"`
}

// WampRealmSpec declares authentication and permissions for a realm. By default no client can join.
// +kubebuilder:validation:XValidation:rule="!has(self.anonymous) || (has(self.roles) && self.roles.exists(r, r.name == self.anonymous.role))",message="anonymous.role must be listed in roles",fieldPath=".anonymous.role"
// +kubebuilder:validation:XValidation:rule="!has(self.principals) || self.principals.all(p, has(self.roles) && self.roles.exists(r, r.name == p.role))",message="the role of each principal must be listed in roles",fieldPath=".principals"
// +kubebuilder:validation:XValidation:rule="!has(self.tokens) || self.tokens.all(t, !has(t.role) || (has(self.roles) && self.roles.exists(r, r.name == t.role)))",message="the role of each entry of tokens must be listed in roles",fieldPath=".tokens"
// +kubebuilder:validation:XValidation:rule="!has(self.tokens) || self.tokens.all(t, self.tokens.exists_one(u, u.issuer == t.issuer && u.audience == t.audience))",message="each combination of issuer and audience must be unique",fieldPath=".tokens"
// +kubebuilder:validation:XValidation:rule="!has(self.authenticators) || self.authenticators.all(a, a.methods.all(m, self.authenticators.exists_one(b, m in b.methods)))",message="each method must be listed in at most one authenticator",fieldPath=".authenticators"
// +kubebuilder:validation:XValidation:rule="!has(self.anonymous) || !has(self.authenticators) || !self.authenticators.exists(a, 'anonymous' in a.methods)",message="anonymous and an authenticator for the method anonymous are mutually exclusive",fieldPath=".anonymous"
type WampRealmSpec struct {
	// clusterRef names the WampCluster that serves the realm.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampRealm"
	ClusterRef ClusterReference `json:"clusterRef"`
	// realm is the URI that clients send in HELLO. At most 255 characters.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="must be a URI of dot-separated components, without white space and '#', for example realm1 or com.example.realm"
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="must not begin with 'wamp.', which is reserved; use another realm, for example realm1"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="field is immutable: delete and recreate the WampRealm"
	Realm string `json:"realm"`
	// dialect selects the behavior where Crossbar.io differs from the WAMP specification. Defaults to WAMP. With
	// Crossbar, call timeouts are in seconds, a forbidden disclose_me or disclose_caller is ignored instead of
	// refused, wildcard permissions take precedence over prefix permissions, publishers receive their own retained
	// events, and the meta API uses Crossbar.io's result formats. See docs/migration.md#crossbario for the
	// differences.
	// +optional
	Dialect Dialect `json:"dialect,omitempty"`
	// ids selects whether sessions share registration and subscription ids. With Shared, all callees of a procedure get
	// the same id, and so do all subscribers of a topic. With PerSession, each session gets its own ids.
	// Autobahn|Python programs that reuse their session object after a reconnect need PerSession. Defaults to
	// PerSession with the dialect Crossbar, else to Shared. A change applies to new sessions.
	// +optional
	IDs IDScope `json:"ids,omitempty"`
	// sessionMoves selects whether a busy client of wamp-service or the Go client continues at another router while
	// its router stops. Its open calls then finish after wamp.session.on_leave. Set Disabled if the application needs
	// a session to exist until its calls are answered. Defaults to Enabled.
	// +optional
	SessionMoves SessionMoves `json:"sessionMoves,omitempty"`
	// anonymous, if set, admits unauthenticated clients.
	// +optional
	Anonymous *AnonymousAccess `json:"anonymous,omitempty"`
	// principals lists the identities that may join, at most 512 with unique authids. Use an authenticator for more.
	// Removing a principal or changing its role ends its sessions. Replacing its secret does so after two minutes.
	// +optional
	// +listType=map
	// +listMapKey=authid
	// +kubebuilder:validation:MaxItems=512
	Principals []Principal `json:"principals,omitempty"`
	// authenticators lists procedures that authenticate clients not listed in principals.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Authenticators []Authenticator `json:"authenticators,omitempty"`
	// tokens admits clients with JSON Web Tokens of these issuers, such as Keycloak or Microsoft Entra ID.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=8
	Tokens []TokenIssuer `json:"tokens,omitempty"`
	// roles lists the roles and their permissions.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:XValidation:rule="self.all(r, self.exists_one(s, s.name == r.name))",message="role names must be unique"
	Roles []Role `json:"roles,omitempty"`
	// eventHistory selects the topics whose events are stored. Clients that may subscribe to them can read them with
	// wamp.subscription.get_events. At most 64 entries.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	EventHistory []EventHistory `json:"eventHistory,omitempty"`
	// http, if set (even to {}), serves /REALM/call, /REALM/publish and /REALM/events on the listener's port, with the
	// authentication and permissions of this realm.
	// +optional
	HTTP *HTTPAccess `json:"http,omitempty"`
	// webhooks lists the URLs that events are sent to. At most 64.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=64
	Webhooks []Webhook `json:"webhooks,omitempty"`
	// authGrants lists the procedures of this realm that WampRealms in other namespaces may use as an authenticator or
	// authorizer. Without a grant, routers do not call the procedure for such a WampRealm, and its conditions report
	// RefNotPermitted. At most 16.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	AuthGrants []AuthGrant `json:"authGrants,omitempty"`
	// procedureNamespaces lists the namespaces whose WampProcedures and WampServices may declare procedures in this
	// realm. The WampRealm's own namespace is always allowed, and by default no other one. "*" matches
	// every namespace that the WampCluster allows.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.size() > 0 && self.all(n, n.matches('^([*]|[-a-z0-9]+)$'))",message="must contain at least one name of a namespace, or '*' for all"
	ProcedureNamespaces []string `json:"procedureNamespaces,omitempty"`
}

// WampRealmStatus is the observed state of a WampRealm.
type WampRealmStatus struct {
	// observedGeneration is the generation that this status is based on.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// conditions are Accepted, ResolvedRefs, Programmed, Stalled and Ready.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// WampRealm declares a realm of a WampCluster: who may join, and what they may do.
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=wampr,categories=wamp
// +kubebuilder:subresource:status
// +kubebuilder:selectablefield:JSONPath=".spec.realm"
// +kubebuilder:printcolumn:name="Realm",type=string,JSONPath=".spec.realm"
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=".spec.clusterRef.name"
// +kubebuilder:printcolumn:name="Accepted",type=string,JSONPath=".status.conditions[?(@.type==\"Accepted\")].status"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=".status.conditions[?(@.type==\"Ready\")].status"
// +kubebuilder:printcolumn:name="Reason",type=string,priority=1,JSONPath=".status.conditions[?(@.type==\"Ready\")].message"
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=".metadata.creationTimestamp"
type WampRealm struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec is the desired state of the WampRealm.
	// +required
	Spec WampRealmSpec `json:"spec"`
	// status is the most recently observed state of the WampRealm.
	// +optional
	// +kubebuilder:default={"observedGeneration":-1}
	Status WampRealmStatus `json:"status,omitempty,omitzero"`
}

// WampRealmList is a list of WampRealm.
// +kubebuilder:object:root=true
type WampRealmList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []WampRealm `json:"items"`
}
