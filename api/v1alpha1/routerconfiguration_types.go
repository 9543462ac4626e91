package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RouterConfiguration is the file that `wamp-router serve --config FILE` reads. It says where a router listens and how it
// finds its peers. Realms and procedures are in separate manifests, which Documents lists.
//
// It is a file, not a resource of the Kubernetes API: the operator writes it into a ConfigMap. Relative paths are resolved
// against the file's folder. The options for clients are the same as in a WampCluster; see Limits and Listener.
type RouterConfiguration struct {
	metav1.TypeMeta `json:",inline"`

	// Listen is the address for clients, WebSocket and RawSocket alike. Default ":8080".
	Listen string `json:"listen,omitempty"`
	// UnixSocket is an additional listener for clients on the same machine. It serves WebSocket and RawSocket, always
	// without TLS.
	UnixSocket *RouterUnixSocket `json:"unixSocket,omitempty"`
	// TLS, when set, makes the client port speak TLS only. It is required if the WampCluster has listener.tls.
	TLS *RouterTLS `json:"tls,omitempty"`
	// ProxyProtocol accepts PROXY protocol headers, in which load balancers pass on the client's address.
	ProxyProtocol *RouterProxyProtocol `json:"proxyProtocol,omitempty"`
	// TrustedProxies are the networks of the HTTP proxies whose header X-Forwarded-For names the client.
	TrustedProxies Networks `json:"trustedProxies,omitempty"`
	// WebSocket configures the WebSocket transport. The compression level defaults to 1. With contextTakeover it defaults to
	// 7, because lower levels do not keep small messages in their context.
	WebSocket RouterWebSocket `json:"webSocket,omitempty,omitzero"`
	// LongPoll, when set (an empty map will do), serves the HTTP long-poll transport too.
	LongPoll *RouterLongPoll `json:"longPoll,omitempty"`
	// Limits restricts the resources of each client, and of all clients together. A client with more open calls than
	// callsInFlight is throttled. Beyond four times that number, its calls are refused.
	Limits RouterLimits `json:"limits,omitempty,omitzero"`
	// Admin is the port for health, metrics and the state that the operator reads.
	Admin RouterAdmin `json:"admin,omitempty"`
	// Tracing, when set, sends spans of calls to an OpenTelemetry collector.
	Tracing *Tracing `json:"tracing,omitempty"`
	// Cluster configures how this router finds the others. If it is unset, the router runs alone. If it is set, a
	// WampCluster or peers.yaml has to give the number of routers.
	Cluster *RouterClusterConfiguration `json:"cluster,omitempty"`
	// Documents lists the files and folders with the WampRealm, WampProcedure and WampService manifests and their Secrets. A
	// folder's *.yaml files are read in the order of their names, and its *.json files are skipped. Changes are reloaded.
	Documents []string `json:"documents,omitempty"`
	// DrainTimeout is how long a terminating router waits for calls in flight. Default 20s.
	DrainTimeout *metav1.Duration `json:"drainTimeout,omitempty"`
	// DrainDelay is how long a terminating router keeps accepting and serving clients before it drains. Set it to at least
	// the time for which load balancers keep sending it new clients. /readyz fails immediately, and /servingz after the
	// delay. Default 0s.
	DrainDelay *metav1.Duration `json:"drainDelay,omitempty"`
	// EventLoop is Auto, Enabled or Disabled. Only Linux has an event loop. Default Auto.
	EventLoop EventLoopMode `json:"eventLoop,omitempty"`
}

// RouterTLS names a certificate chain and its key, both PEM; they are read again on change.
type RouterTLS struct {
	// CertFile is the certificate chain in PEM. It is reloaded when it changes.
	CertFile string `json:"certFile"`
	// KeyFile is the certificate's private key in PEM. It is reloaded when it changes.
	KeyFile string `json:"keyFile"`
	// ClientCAFile is a PEM file with the CA certificates that verify client certificates. It is reloaded when it changes.
	ClientCAFile string `json:"clientCAFile,omitempty"`
	// ClientAuth is the policy for client certificates: None, Request (optional, but verified if presented) or Require.
	// Default: Request with a clientCAFile, else None. It has to be Require if the WampCluster says so.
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
	// Path is the socket's file. A stale socket left by a killed router is replaced.
	Path string `json:"path"`
	// Mode is the socket's file mode, in octal. Connecting requires write permission. Default "0660".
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
	// Listen is the address of the admin port. Default ":9090".
	Listen string `json:"listen,omitempty"`
	// TokenFile holds the bearer token that /debug/pprof and all paths below /v1/ require. If it is unset, they answer only
	// requests from a loopback address.
	TokenFile string `json:"tokenFile,omitempty"`
}

// RouterClusterConfiguration configures how a router finds and connects to the other routers of its cluster.
type RouterClusterConfiguration struct {
	// Name is the cluster's name. Routers with a different cluster name are refused, so several clusters can share a
	// network. The operator uses "namespace/name". If join then has a name in that namespace, a router with another
	// POD_NAMESPACE waits for a new configuration.
	Name string `json:"name"`
	// Replica is the name of this replica, unique in the cluster: in Kubernetes the pod's
	// name. Default: the environment variable POD_NAME, then the host name.
	Replica string `json:"replica,omitempty"`
	// Gossip is the address for memberlist, TCP and UDP. Its host, if any, must be an IP address. Default ":7946".
	Gossip string `json:"gossip,omitempty"`
	// Links is the address for the TCP links between replicas. Default ":7947".
	Links string `json:"links,omitempty"`
	// LinkTimeout is how long this router waits for data from another router before it considers that router lost. It has the
	// range of spec.linkTimeout in a WampCluster. Default 800ms.
	LinkTimeout *metav1.Duration `json:"linkTimeout,omitempty"`
	// Advertise is the IP address that the others reach this replica by. Default: the
	// environment variable POD_IP, then a private IPv4 address, preferably that of the default route, then an IPv6
	// address. A starting router stays unready while a live router of another name announces the same address.
	Advertise string `json:"advertise,omitempty"`
	// Join lists the host names or addresses of other routers, with optional ports. Names are resolved at each attempt, so a
	// headless Service is sufficient.
	Join []string `json:"join,omitempty"`
	// KeyFile holds a base64-encoded key of 16, 24 or 32 bytes. It encrypts gossip, and the TLS identity for links between
	// routers is derived from it. It is required unless Gossip and Links are loopback addresses. During a key rotation the
	// file holds several keys, one per line: the router uses the first, and accepts all. The file is reloaded when it changes.
	KeyFile string `json:"keyFile,omitempty"`
}
