package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RouterConfiguration is the file that `wamp-router serve --config FILE` reads: where one
// replica listens and where it finds its peers. What it serves (realms, procedures) is not in
// here but in the WampRealm and WampProcedure documents that Documents points to.
//
// It is a file, not a resource of the Kubernetes API: the operator writes it into a ConfigMap.
// A path that is relative is taken from the folder of the configuration file. The options for clients are
// those of a WampCluster: limits_types.go and listener_types.go describe them.
type RouterConfiguration struct {
	metav1.TypeMeta `json:",inline"`

	// Listen is the address for clients, WebSocket and RawSocket alike. Default ":8080".
	Listen string `json:"listen,omitempty"`
	// UnixSocket is a further place to listen, for clients on the same machine: WebSocket and
	// RawSocket alike, always in the clear.
	UnixSocket *RouterUnixSocket `json:"unixSocket,omitempty"`
	// TLS, when set, makes the client port speak TLS only.
	TLS *RouterTLS `json:"tls,omitempty"`
	// ProxyProtocol is for routers behind load balancers that say, ahead of each connection,
	// for whom they make it.
	ProxyProtocol *RouterProxyProtocol `json:"proxyProtocol,omitempty"`
	// TrustedProxies are the networks of the HTTP proxies whose header X-Forwarded-For names the client.
	TrustedProxies Networks `json:"trustedProxies,omitempty"`
	// WebSocket is about clients that use WebSocket. Where compression has no level it is 1, and 6 with
	// contextTakeover, because level 1 forgets small messages.
	WebSocket RouterWebSocket `json:"webSocket,omitempty,omitzero"`
	// LongPoll, when set (an empty map will do), serves the HTTP long-poll transport too.
	LongPoll *RouterLongPoll `json:"longPoll,omitempty"`
	// Limits bound what one client, and all of them together, may use. A client with more than callsInFlight is
	// read more slowly; beyond four times as many its calls are refused.
	Limits RouterLimits `json:"limits,omitempty,omitzero"`
	// Admin is the port for health, metrics and the state that the operator reads.
	Admin RouterAdmin `json:"admin,omitempty"`
	// Tracing, when set, sends spans of calls to an OpenTelemetry collector.
	Tracing *Tracing `json:"tracing,omitempty"`
	// Cluster says how this replica finds the others. Absent: one replica by itself.
	Cluster *RouterClusterConfiguration `json:"cluster,omitempty"`
	// Documents are files, or folders whose *.yaml files are read in the order of their
	// names, with WampRealm and WampProcedure documents. They are watched and reloaded.
	Documents []string `json:"documents,omitempty"`
	// DrainTimeout bounds how long a replica that was told to stop waits for calls in
	// flight. Default 20s.
	DrainTimeout *metav1.Duration `json:"drainTimeout,omitempty"`
	// DrainDelay is how long a replica that was told to stop goes on admitting and serving clients before it
	// drains: at least as long as load balancers go on sending them. /readyz says at once that it is stopping,
	// /servingz when the time is over. Default 0s.
	DrainDelay *metav1.Duration `json:"drainDelay,omitempty"`
	// EventLoop is Auto, Enabled or Disabled. Only Linux has an event loop. Default Auto.
	EventLoop EventLoopMode `json:"eventLoop,omitempty"`
}

// RouterTLS names a certificate chain and its key, both PEM; they are read again on change.
type RouterTLS struct {
	CertFile string `json:"certFile"`
	KeyFile  string `json:"keyFile"`
	// ClientCAFile holds the certificates, PEM, of the authorities whose clients' certificates
	// are taken; it is read again on change.
	ClientCAFile string `json:"clientCAFile,omitempty"`
	// ClientAuth says whether clients show a certificate: None, Request (they may, and one
	// that is shown must be good) or Require. Default: Request with a clientCAFile, else None.
	ClientAuth RouterClientAuth `json:"clientAuth,omitempty"`
}

// RouterClientAuth is the policy for client certificates.
type RouterClientAuth string

const (
	ClientAuthNone    RouterClientAuth = "None"
	ClientAuthRequest RouterClientAuth = "Request"
	ClientAuthRequire RouterClientAuth = "Require"
)

// RouterUnixSocket is a Unix socket to listen on.
type RouterUnixSocket struct {
	// Path of its file. One that a killed router left there is replaced.
	Path string `json:"path"`
	// Mode of the file, in octal: whoever may write to it may connect. Default "0660".
	Mode string `json:"mode,omitempty"`
}

type (
	RouterLimits        = Limits
	RouterWebSocket     = WebSocketOptions
	RouterCompression   = CompressionOptions
	RouterLongPoll      = LongPollOptions
	RouterProxyProtocol = ProxyProtocolOptions
)

// RouterAdmin is the administration port: /healthz, /readyz, /servingz, /metrics and /v1/state.
type RouterAdmin struct {
	// Listen is its address. Default ":9090".
	Listen string `json:"listen,omitempty"`
	// TokenFile holds the bearer token that /debug/pprof and all paths below /v1/ ask for. Absent:
	// they are open to everybody who reaches the port.
	TokenFile string `json:"tokenFile,omitempty"`
}

// RouterClusterConfiguration is what a replica needs to meet the others.
type RouterClusterConfiguration struct {
	// Name keeps clusters apart that share a network: replicas of another name are refused.
	// The operator uses "namespace/name".
	Name string `json:"name"`
	// Replica is the name of this replica, unique in the cluster: in Kubernetes the pod's
	// name. Default: the environment variable POD_NAME, then the host name.
	Replica string `json:"replica,omitempty"`
	// Gossip is the address for memberlist, TCP and UDP. Its host, if any, must be an IP address. Default ":7946".
	Gossip string `json:"gossip,omitempty"`
	// Links is the address for the TCP links between replicas. Default ":7947".
	Links string `json:"links,omitempty"`
	// LinkTimeout is how long this replica waits for a silent one, from DefaultLinkTimeout to MaxLinkTimeout.
	LinkTimeout *metav1.Duration `json:"linkTimeout,omitempty"`
	// Advertise is the IP address that the others reach this replica by. Default: the
	// environment variable POD_IP, then the first address that is not loopback.
	Advertise string `json:"advertise,omitempty"`
	// Join are host names or addresses (with or without port) of other replicas; a name is
	// resolved again every time, so a headless Service is all that is needed.
	Join []string `json:"join,omitempty"`
	// KeyFile holds 16, 24 or 32 bytes in base64: gossip is encrypted with it and links are
	// TLS with an identity derived from it. Absent: both are in the clear. While a key is replaced
	// it holds several, one a line: the first is used, what any of them protects is taken. The file
	// is read again when it changes.
	KeyFile string `json:"keyFile,omitempty"`
}
