package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Action is what a client may ask a router for. disclose is to name itself to others (disclose_me
// of CALL and PUBLISH), and to be told who calls it (disclose_caller of REGISTER).
// +kubebuilder:validation:Enum=call;register;publish;subscribe;disclose
type Action string

const (
	ActionCall      Action = "call"
	ActionRegister  Action = "register"
	ActionPublish   Action = "publish"
	ActionSubscribe Action = "subscribe"
	ActionDisclose  Action = "disclose"
)

// Disclosure says when others are told who calls or publishes.
// +kubebuilder:validation:Enum=Asked;Always
type Disclosure string

const (
	// DiscloseAsked: when the client asks with disclose_me and its role may disclose, or the callee with
	// disclose_caller.
	DiscloseAsked Disclosure = "Asked"
	// DiscloseAlways: whether anybody asks or not.
	DiscloseAlways Disclosure = "Always"
)

// PatternMatch says how the URI of a permission is compared with the URI of a request.
// +kubebuilder:validation:Enum=exact;prefix;wildcard
type PatternMatch string

const (
	PatternExact    PatternMatch = "exact"
	PatternPrefix   PatternMatch = "prefix"
	PatternWildcard PatternMatch = "wildcard"
)

// Dialect says whose answers clients get where another router answers otherwise than the text of WAMP.
// +kubebuilder:validation:Enum=WAMP;Crossbar
type Dialect string

const (
	DialectWAMP     Dialect = "WAMP"
	DialectCrossbar Dialect = "Crossbar"
)

// Permission lets a role do something with the URIs that match.
// +kubebuilder:validation:XValidation:rule="!has(self.disclose) || self.disclose != 'Always' || self.allow.exists(a, a == 'call' || a == 'publish')",message="disclose: Always is about calls and publications: add call or publish to allow, or leave disclose out"
// +kubebuilder:validation:XValidation:rule="self.match != 'exact' || self.uri.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="with match: exact write a URI of components with one dot between them, without white space and '#', for example com.example.add"
// +kubebuilder:validation:XValidation:rule="self.match != 'prefix' || self.uri.matches('^([^\\\\s.#]+[.])*[^\\\\s.#]*$')",message="with match: prefix write the beginning of a URI, for example com.example. (an empty uri matches every URI)"
// +kubebuilder:validation:XValidation:rule="self.match != 'wildcard' || self.uri.matches('^[^\\\\s#]+$')",message="with match: wildcard write a URI in which an empty component stands for any, for example com..add"
type Permission struct {
	// uri or pattern. With match: prefix it is compared character by character, so that
	// "com.example" also matches com.examples.add and "com.example." does not; "" matches
	// everything.
	// +required
	// +kubebuilder:validation:MaxLength=255
	URI string `json:"uri"`
	// match says how uri is compared.
	// +optional
	// +kubebuilder:default=exact
	Match PatternMatch `json:"match,omitempty"`
	// allow lists what the role may do. The empty list is nothing: a narrow permission takes away
	// with it what a wide one gives.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=5
	// +kubebuilder:validation:XValidation:rule="self.all(a, self.exists_one(b, a == b))",message="list each action once"
	Allow []Action `json:"allow"`
	// disclose says when callees are told who calls, and subscribers who publishes. Always: with each
	// call and each publication that this permission allows, also of clients that do not ask for it or
	// ask not to be named. Asked, as when absent: when a client asks (disclose_me) that may disclose,
	// or a callee that may (disclose_caller).
	// +optional
	Disclose Disclosure `json:"disclose,omitempty"`
}

// Role is a named set of permissions. A request that no permission of the role allows is
// refused with wamp.error.not_authorized.
type Role struct {
	// name of the role, as clients see it in WELCOME.Details.authrole.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$')",message="write a role name of letters, digits, '-', '_' and '.', with a letter or digit first and last, for example frontend"
	Name string `json:"name"`
	// trustLevel is told to those whom the role's sessions call and publish to, in
	// INVOCATION.Details.trustlevel and EVENT.Details.trustlevel; what it means is up to the
	// application. From 0 to 1000000; nothing is told when absent.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 1000000",message="write a trust level from 0 to 1000000"
	TrustLevel *int32 `json:"trustLevel,omitempty"`
	// permissions of the role; a role without any may join and do nothing.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=128
	Permissions []Permission `json:"permissions,omitempty"`
	// authorizer is asked about URIs that no permission of this role matches. Routers that are older than
	// this field refuse it: upgrade them first.
	// +optional
	Authorizer *Authorizer `json:"authorizer,omitempty"`
}

// AnonymousAccess lets clients in that do not say who they are.
type AnonymousAccess struct {
	// role that such clients get.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:MinLength=1
	Role string `json:"role"`
}

// WampRealmSpec declares who may join a realm and what they may do there. Nobody gets in where
// nothing is declared.
// +kubebuilder:validation:XValidation:rule="!has(self.anonymous) || (has(self.roles) && self.roles.exists(r, r.name == self.anonymous.role))",message="anonymous.role names no role of this realm: add that role to roles, or write the name of one that is there"
// +kubebuilder:validation:XValidation:rule="!has(self.principals) || self.principals.all(p, has(self.roles) && self.roles.exists(r, r.name == p.role))",message="a principal has a role that this realm does not have: add that role to roles, or write the name of one that is there"
// +kubebuilder:validation:XValidation:rule="!has(self.tokens) || self.tokens.all(t, !has(t.role) || (has(self.roles) && self.roles.exists(r, r.name == t.role)))",message="an entry of tokens has a role that this realm does not have: add that role to roles, or write the name of one that is there"
// +kubebuilder:validation:XValidation:rule="!has(self.tokens) || self.tokens.all(t, self.tokens.exists_one(u, u.issuer == t.issuer && u.audience == t.audience))",message="two entries of tokens have the same issuer and audience: keep one of the two"
// +kubebuilder:validation:XValidation:rule="!has(self.authenticators) || self.authenticators.all(a, a.methods.all(m, self.authenticators.exists_one(b, m in b.methods)))",message="two authenticators have the same method: list each method once"
// +kubebuilder:validation:XValidation:rule="!has(self.anonymous) || !has(self.authenticators) || !self.authenticators.exists(a, 'anonymous' in a.methods)",message="anonymous is declared, so no authenticator is asked about it: remove one of the two"
type WampRealmSpec struct {
	// clusterRef names the WampCluster that serves the realm.
	// +required
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterRef cannot be changed: delete this WampRealm and create it anew with the other cluster"
	ClusterRef ClusterReference `json:"clusterRef"`
	// realm is the URI that clients write in HELLO. At most 255 characters.
	// +required
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^[^\\\\s.#]+([.][^\\\\s.#]+)*$')",message="write a URI of components with one dot between them, without white space and '#', for example realm1 or com.example.realm"
	// +kubebuilder:validation:XValidation:rule="self != 'wamp' && !self.startsWith('wamp.')",message="URIs that begin with 'wamp.' belong to the protocol: choose another realm, for example realm1"
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="realm cannot be changed: delete this WampRealm and create it anew with the other realm"
	Realm string `json:"realm"`
	// dialect says whose answers clients get where Crossbar.io answers otherwise than the text of WAMP.
	// Crossbar, for applications that come from there: the timeout of calls is in seconds; who asks with
	// disclose_me or disclose_caller and may not is not refused, and named to nobody; a permission with match:
	// wildcard decides before one with match: prefix, alone; publishers get their own retained events; and the
	// meta API answers as there: wamp.session.on_leave with the session id alone, wamp.session.get and on_join
	// with authextra, wamp.session.kill_by_authrole with session ids, wamp.session.flush_testaments with a
	// number, the lists of registrations and subscriptions with those of a session, and
	// wamp.subscription.get_events with one list, the newest event first, of 10 when no limit is given. WAMP
	// when absent. Routers that are older than this field refuse it: upgrade them first.
	// +optional
	Dialect Dialect `json:"dialect,omitempty"`
	// anonymous, when there, lets clients in that do not say who they are.
	// +optional
	Anonymous *AnonymousAccess `json:"anonymous,omitempty"`
	// principals are those who may join with a name and a proof of it. At most 512, each authid
	// once; more than that is for an authenticator. A change holds for the sessions that begin
	// after it; the sessions of a principal that is removed, or gets another role, are told to
	// leave.
	// +optional
	// +listType=map
	// +listMapKey=authid
	// +kubebuilder:validation:MaxItems=512
	Principals []Principal `json:"principals,omitempty"`
	// authenticators are procedures that are asked about clients whom principals does not name.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=4
	Authenticators []Authenticator `json:"authenticators,omitempty"`
	// tokens admits clients with JSON Web Tokens of these issuers, such as Keycloak or Microsoft Entra ID.
	// Routers that are older than this field refuse it: upgrade them first.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=8
	Tokens []TokenIssuer `json:"tokens,omitempty"`
	// roles and what they may do.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:XValidation:rule="self.all(r, self.exists_one(s, s.name == r.name))",message="two roles have the same name: give each role a name of its own and put all its permissions into one list"
	Roles []Role `json:"roles,omitempty"`
	// eventHistory says which events are remembered. Clients that may subscribe to them get them
	// from wamp.subscription.get_events. At most 64 entries.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	EventHistory []EventHistory `json:"eventHistory,omitempty"`
	// http, when there (an empty map will do), lets clients call, publish and receive events by HTTP, at
	// /REALM/call, /REALM/publish and /REALM/events of the listener's port, with the log-ins and permissions
	// of this realm. Routers that are older than this field refuse it: upgrade them first.
	// +optional
	HTTP *HTTPAccess `json:"http,omitempty"`
	// webhooks send events to URLs. At most 64. Routers that are older than this field refuse it: upgrade
	// them first.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=64
	Webhooks []Webhook `json:"webhooks,omitempty"`
	// authGrants are the procedures of this realm that WampRealms of other namespaces may name as an
	// authenticator or authorizer. A WampRealm that names another one is not accepted. At most 16.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	AuthGrants []AuthGrant `json:"authGrants,omitempty"`
	// procedureNamespaces are the namespaces whose WampProcedures may declare procedures of this realm. Its
	// own namespace always may: list only that one to exclude all others. When absent, every namespace that
	// the WampCluster allows.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.size() > 0 && self.all(n, n.matches('^([*]|[-a-z0-9]+)$'))",message="list at least one name of a namespace, or '*' for all"
	ProcedureNamespaces []string `json:"procedureNamespaces,omitempty"`
}

// WampRealmStatus says whether the routers serve the realm.
type WampRealmStatus struct {
	// observedGeneration is the generation that this status speaks of.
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

	// +required
	Spec WampRealmSpec `json:"spec"`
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
