package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Limits restricts what clients may use of one router. Sizes are quantities of bytes, such as 512Ki. The routers'
// metrics count what the limits refuse.
// +kubebuilder:validation:XValidation:rule="quantity(has(self.outboundHard) ? string(self.outboundHard) : '64Mi').compareTo(quantity(has(self.outboundSoft) ? string(self.outboundSoft) : '1Mi')) >= 0",message="outboundHard (default 64Mi) must not be below outboundSoft (default 1Mi)",fieldPath=".outboundHard"
// +kubebuilder:validation:XValidation:rule="quantity(has(self.outboundHard) ? string(self.outboundHard) : '64Mi').compareTo(quantity(has(self.messageSize) ? string(self.messageSize) : '16Mi')) >= 0",message="outboundHard (default 64Mi) must not be below messageSize (default 16Mi)",fieldPath=".outboundHard"
// +kubebuilder:validation:XValidation:rule="!has(self.messageBurst) || self.messageBurst == 0 || (has(self.messagesPerSecond) && self.messagesPerSecond > 0)",message="messageBurst requires messagesPerSecond",fieldPath=".messageBurst"
type Limits struct {
	// messageSize is the maximum size of a message from a client, 1Ki to 16Mi. Defaults to 16Mi. It applies to a whole
	// batch, and after decompression. RawSocket announces it rounded down to a power of two. A larger message closes
	// the connection.
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('1Ki')) >= 0 && quantity(string(self)).compareTo(quantity('16Mi')) <= 0",message="must be between 1Ki and 16Mi"
	MessageSize *resource.Quantity `json:"messageSize,omitempty"`
	// handshakeSize is the maximum size of a message before the client has joined a realm, 1Ki to 16Mi, capped at
	// messageSize. Defaults to 64Ki. HELLO and AUTHENTICATE must fit.
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('1Ki')) >= 0 && quantity(string(self)).compareTo(quantity('16Mi')) <= 0",message="must be between 1Ki and 16Mi"
	HandshakeSize *resource.Quantity `json:"handshakeSize,omitempty"`
	// uriLength is the maximum length of a URI in bytes, 255 to 65535. Defaults to 4096. A request with a longer URI
	// gets an ERROR.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 255 && self <= 65535",message="must be between 255 and 65535"
	URILength *int32 `json:"uriLength,omitempty"`
	// uriComponents is the maximum number of dot-separated components of a URI, 8 to 1024. Defaults to 128.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 8 && self <= 1024",message="must be between 8 and 1024"
	URIComponents *int32 `json:"uriComponents,omitempty"`
	// connections is the maximum number of clients per router; 0 means no limit. Defaults to 50000. Further clients
	// get HTTP 503 or RawSocket error 4.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	Connections *int32 `json:"connections,omitempty"`
	// connectionsPerAddress is the maximum number of connections from one IPv4 address or IPv6 /64 network. Defaults
	// to 0, no limit. Clients behind a proxy share its address unless listener.trustedProxies or
	// listener.proxyProtocol lists it.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	ConnectionsPerAddress *int32 `json:"connectionsPerAddress,omitempty"`
	// handshakeTimeout limits the TLS and transport handshakes, and separately the time to join a realm, 100ms to 5m.
	// Defaults to 10s.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('100ms') && duration(self) <= duration('5m')",message="must be a duration between 100ms and 5m, for example 10s"
	HandshakeTimeout *metav1.Duration `json:"handshakeTimeout,omitempty"`
	// outboundSoft is the size of a client's outbound queue at which its senders are slowed down, 4Ki to 1Gi. Defaults
	// to 1Mi.
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('4Ki')) >= 0 && quantity(string(self)).compareTo(quantity('1Gi')) <= 0",message="must be between 4Ki and 1Gi"
	OutboundSoft *resource.Quantity `json:"outboundSoft,omitempty"`
	// outboundHard is the size of a client's outbound queue at which it is disconnected, 4Ki to 4Gi. Must be at least
	// outboundSoft and messageSize. Defaults to 64Mi.
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('4Ki')) >= 0 && quantity(string(self)).compareTo(quantity('4Gi')) <= 0",message="must be between 4Ki and 4Gi"
	OutboundHard *resource.Quantity `json:"outboundHard,omitempty"`
	// writeTimeout disconnects a client that reads none of its queued data for this long, 100ms to 10m. Defaults to
	// 10s. A slow client may still be reading from a proxy's buffer, so the router waits this long again for each 80
	// KiB that it has sent, up to 8 MiB.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('100ms') && duration(self) <= duration('10m')",message="must be a duration between 100ms and 10m, for example 10s"
	WriteTimeout *metav1.Duration `json:"writeTimeout,omitempty"`
	// keepAlive is the idle time after which a client is pinged, 1s to 1h. It is disconnected after two unanswered
	// pings. 0s disables pings. Defaults to 30s.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && (duration(self) == duration('0s') || duration(self) >= duration('1s') && duration(self) <= duration('1h'))",message="must be a duration between 1s and 1h, for example 30s, or 0s for no pings"
	KeepAlive *metav1.Duration `json:"keepAlive,omitempty"`
	// messagesPerSecond is the sustained message rate per client, including pings. A faster client is throttled; no
	// message is refused. Defaults to 0, no limit. A backend's answers, stream items and events count too, so list its
	// role in rateExempt.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	MessagesPerSecond *int32 `json:"messagesPerSecond,omitempty"`
	// messageBurst is the number of messages that a client may send at once. Defaults to messagesPerSecond.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	MessageBurst *int32 `json:"messageBurst,omitempty"`
	// rateExempt selects clients to which messagesPerSecond does not apply once they have logged in.
	// +optional
	RateExempt *RateExemption `json:"rateExempt,omitempty"`
	// callsInFlight is the maximum number of unanswered calls per session; 0 means no limit. Defaults to 65536.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	CallsInFlight *int32 `json:"callsInFlight,omitempty"`
	// callMemory limits the size of a session's calls that wait for a callee or may be sent again, 64Ki to 4Gi.
	// Defaults to 32Mi. Further calls wait until there is room. A single call is accepted even if it is larger.
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('64Ki')) >= 0 && quantity(string(self)).compareTo(quantity('4Gi')) <= 0",message="must be between 64Ki and 4Gi"
	CallMemory *resource.Quantity `json:"callMemory,omitempty"`
	// registrations is the maximum number of registrations per session; 0 means no limit. Defaults to 10000.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	Registrations *int32 `json:"registrations,omitempty"`
	// subscriptions is the maximum number of subscriptions per session; 0 means no limit. Defaults to 10000.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	Subscriptions *int32 `json:"subscriptions,omitempty"`
	// sessionsPerPrincipal is the maximum number of sessions per authid and realm across the cluster. Defaults to 0, no
	// limit. Anonymous sessions are not counted. Simultaneous log-ins at different routers can exceed the limit.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 0 && self <= 10000000",message="must be between 0 (no limit) and 10000000"
	SessionsPerPrincipal *int32 `json:"sessionsPerPrincipal,omitempty"`
	// memory limits what a router buffers for all clients together, 16Mi to 1Ti: partly received large messages,
	// waiting calls, outbound queues, retained events, and the cluster's registrations and subscriptions. Defaults to
	// 45% of the container's memory limit, or without one to half of the node's memory. Requests beyond it wait or are
	// refused.
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('16Mi')) >= 0 && quantity(string(self)).compareTo(quantity('1Ti')) <= 0",message="must be between 16Mi and 1Ti"
	Memory *resource.Quantity `json:"memory,omitempty"`
}

// RateExemption selects the clients that have no rate limit.
type RateExemption struct {
	// roles lists the exempt roles, 1 to 256. The owner of a realm decides who gets its roles.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=256
	Roles []RealmRole `json:"roles"`
}

// RealmRole names a role of one realm.
type RealmRole struct {
	// realm is the URI of the realm, as in spec.realm of its WampRealm.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=255
	Realm string `json:"realm"`
	// role is the name of the role.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Role string `json:"role"`
}
