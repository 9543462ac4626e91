package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Listener configures the client port, which serves both WebSocket and RawSocket. A change restarts the routers one
// at a time; renewing a certificate does not.
type Listener struct {
	// port is the container port, from 1024 to 65535. It is also the default of service.port.
	// +optional
	// +kubebuilder:default=8080
	// +kubebuilder:validation:XValidation:rule="self >= 1024 && self <= 65535",message="must be between 1024 and 65535: routers do not run as root; for another port outside set service.port"
	// +kubebuilder:validation:XValidation:rule="!(self in [9090, 7946, 7947])",message="ports 9090, 7946 and 7947 are reserved for the router (administration, gossip, links): choose another, for example 8080"
	Port int32 `json:"port,omitempty"`
	// tls, if set, makes the port accept only TLS connections.
	// +optional
	TLS *ListenerTLS `json:"tls,omitempty"`
	// webSocket configures the WebSocket transport.
	// +optional
	WebSocket WebSocketOptions `json:"webSocket,omitempty,omitzero"`
	// longPoll enables the HTTP long-poll transport; {} uses the defaults. It requires session affinity, from the load
	// balancer or service.sessionAffinity.
	// +optional
	LongPoll *LongPollOptions `json:"longPoll,omitempty"`
	// proxyProtocol accepts PROXY protocol headers (versions 1 and 2) from load balancers.
	// +optional
	ProxyProtocol *ProxyProtocolOptions `json:"proxyProtocol,omitempty"`
	// trustedProxies are the networks that your Ingress or Gateway connects from, like 192.0.2.0/28. For a request from
	// them, the client is the last entry of X-Forwarded-For that is not itself listed. Any program in these networks can
	// claim any address, and so can the clients of a proxy that passes TLS or TCP through. See docs/network.md#the-clients-address.
	// +optional
	TrustedProxies Networks `json:"trustedProxies,omitempty"`
}

// Networks is a list of IP networks in CIDR notation, or of single addresses.
// +listType=atomic
// +kubebuilder:validation:MaxItems=64
// +kubebuilder:validation:items:MaxLength=64
// +kubebuilder:validation:XValidation:rule="self.all(s, isIP(s) || isCIDR(s))",message="must list networks or addresses, for example [192.0.2.0/28]"
type Networks []string

// ListenerTLS names the certificate of the client port.
// +kubebuilder:validation:XValidation:rule="has(self.secretName) != has(self.certificate)",message="exactly one of secretName and certificate must be set"
// +kubebuilder:validation:XValidation:rule="!has(self.clientAuth) || self.clientAuth == 'None' || has(self.clientCA)",message="clientCA is required when clientAuth is Request or Require",fieldPath=".clientCA"
type ListenerTLS struct {
	// secretName names a Secret of type kubernetes.io/tls in the WampCluster's namespace. A renewed certificate is
	// loaded without a restart. Exactly one of secretName and certificate must be set.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.size() > 0",message="must be the name of a Secret with tls.crt and tls.key"
	SecretName string `json:"secretName,omitempty"`
	// certificate requests the certificate from cert-manager. It is stored in the Secret CLUSTER-tls.
	// +optional
	Certificate *ListenerCertificate `json:"certificate,omitempty"`
	// clientCA references the CA certificates that verify client certificates. Realms map client certificates to
	// principals.
	// +optional
	ClientCA *ClientCA `json:"clientCA,omitempty"`
	// clientAuth is the policy for client certificates: None, Request (optional, but verified if presented) or
	// Require. Defaults to Request if clientCA is set, otherwise to None.
	// +optional
	// +kubebuilder:validation:Enum=None;Request;Require
	ClientAuth RouterClientAuth `json:"clientAuth,omitempty"`
}

// ServiceNames specifies whether a certificate is for the names of the client Service, too.
// +kubebuilder:validation:Enum=Include;Omit
type ServiceNames string

const (
	// ServiceNamesInclude adds NAME, NAME.NAMESPACE and NAME.NAMESPACE.svc to the certificate.
	ServiceNamesInclude ServiceNames = "Include"
	// ServiceNamesOmit leaves them out, as public CAs require.
	ServiceNamesOmit ServiceNames = "Omit"
)

// ListenerCertificate is a Certificate of cert-manager.
// +kubebuilder:validation:XValidation:rule="self.serviceNames != 'Omit' || (has(self.dnsNames) && self.dnsNames.size() > 0)",message="dnsNames is required when serviceNames is Omit",fieldPath=".dnsNames"
type ListenerCertificate struct {
	// issuerRef references the cert-manager issuer.
	// +required
	IssuerRef IssuerReference `json:"issuerRef"`
	// dnsNames lists names for the certificate in addition to those of the client Service.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=253
	DNSNames []string `json:"dnsNames,omitempty"`
	// serviceNames controls whether the certificate includes the DNS names of the client Service. Use Omit with public
	// CAs such as Let's Encrypt, which do not sign these names.
	// +optional
	// +kubebuilder:default=Include
	ServiceNames ServiceNames `json:"serviceNames,omitempty"`
	// duration is the lifetime of the certificate, 1h to 87600h (ten years). If unset, cert-manager's default applies.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1h') && duration(self) <= duration('87600h')",message="must be a duration between 1h and 87600h, for example 2160h"
	Duration *metav1.Duration `json:"duration,omitempty"`
}

// IssuerReference names an issuer of cert-manager.
type IssuerReference struct {
	// name of the issuer.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.size() > 0",message="must be the name of an issuer of cert-manager"
	Name string `json:"name"`
	// kind is Issuer (in the WampCluster's namespace), ClusterIssuer, or the kind of an external issuer.
	// +optional
	// +kubebuilder:default=Issuer
	// +kubebuilder:validation:MaxLength=63
	Kind string `json:"kind,omitempty"`
	// group of the issuer.
	// +optional
	// +kubebuilder:default=cert-manager.io
	// +kubebuilder:validation:MaxLength=253
	Group string `json:"group,omitempty"`
}

// ClientCA references PEM-encoded CA certificates in the WampCluster's namespace. Changes are loaded without a
// restart.
// +kubebuilder:validation:XValidation:rule="has(self.secretName) != has(self.configMapName)",message="exactly one of secretName and configMapName must be set"
type ClientCA struct {
	// secretName is the name of a Secret.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	SecretName string `json:"secretName,omitempty"`
	// configMapName is the name of a ConfigMap.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	ConfigMapName string `json:"configMapName,omitempty"`
	// key is the data key that holds the certificates.
	// +optional
	// +kubebuilder:default=ca.crt
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key,omitempty"`
}

// WebSocketOptions configures the WebSocket transport.
type WebSocketOptions struct {
	// allowedOrigins lists the origins that browsers may connect from, also for long-poll: https://app.example.com,
	// https://*.example.com for all subdomains, "null" for local files and sandboxed frames of any site, "file://" for
	// local files in WebViews, or "*" for all. If unset, only the routers' own host is allowed. Requests without an
	// Origin header are always accepted.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.all(o, o == '*' || o == 'null' || o == 'file://' || o.matches('^[a-z][a-z0-9+.-]*://([*][.])?[^*/?#@\\\\s]+$'))",message="must be origins as browsers send them, for example https://app.example.com or https://*.example.com"
	AllowedOrigins []string `json:"allowedOrigins,omitempty"`
	// compression enables permessage-deflate (RFC 7692) for clients that offer it; {} uses the defaults. A compressed
	// message costs about ten times as much CPU.
	// +optional
	Compression *CompressionOptions `json:"compression,omitempty"`
}

// CompressionOptions configures permessage-deflate.
type CompressionOptions struct {
	// level is the compression level, from 1 (fastest) to 9 (smallest). Defaults to 1, or to 7 with contextTakeover.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 9",message="must be between 1 (fast) and 9 (small)"
	Level int32 `json:"level,omitempty"`
	// minSize is the size in bytes of the smallest message that is compressed, 1 to 16Mi. Defaults to 256.
	// +optional
	// +kubebuilder:validation:XValidation:rule="quantity(string(self)).compareTo(quantity('1')) >= 0 && quantity(string(self)).compareTo(quantity('16Mi')) <= 0",message="must be between 1 and 16Mi"
	MinSize *resource.Quantity `json:"minSize,omitempty"`
	// contextTakeover keeps the compression context between messages. It compresses much better, and uses up to 1.3
	// MiB per connection.
	// +optional
	ContextTakeover bool `json:"contextTakeover,omitempty"`
}

// LongPollOptions configures the HTTP long-poll transport (WAMP advanced profile, "HTTP Longpoll Transport").
type LongPollOptions struct {
	// path is the base path of the transport. Defaults to /longpoll.
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^(/[^/?#\\\\s]+)+$') && self != '/ws'",message="must be a path that begins with a slash and does not end in one, and is not /ws, for example /longpoll"
	Path string `json:"path,omitempty"`
	// pollTimeout is how long a poll waits for a message, 1s to 5m. Defaults to 10s. Must be shorter than the timeouts
	// of clients and proxies.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('5m')",message="must be a duration between 1s and 5m, for example 10s"
	PollTimeout *metav1.Duration `json:"pollTimeout,omitempty"`
	// idleTimeout ends a session that is not polled for this long, 1s to 1h. Defaults to 30s.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h))+$') && duration(self) >= duration('1s') && duration(self) <= duration('1h')",message="must be a duration between 1s and 1h, for example 30s"
	IdleTimeout *metav1.Duration `json:"idleTimeout,omitempty"`
}

// ProxyProtocolOptions lists the load balancers whose PROXY headers are trusted.
type ProxyProtocolOptions struct {
	// trustedSources are the networks (or addresses) that the load balancers connect from, like 192.0.2.0/28. Routers
	// believe the client address in any PROXY header from these networks, so the networks must not contain pods.
	// Connections without a header are served as well: clients inside the Kubernetes cluster bypass the load balancer.
	// A header from elsewhere is refused. See docs/network.md#the-clients-address.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.size() > 0 && self.all(s, isIP(s) || isCIDR(s))",message="must list the networks that the load balancers connect from, for example [192.0.2.0/28]"
	TrustedSources []string `json:"trustedSources"`
}
