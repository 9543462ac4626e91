package resource

import "github.com/wamp-operator/wamp-operator/api/v1alpha1"

const (
	// ClientCAKey is the default key of the client CA certificates in their Secret or ConfigMap.
	ClientCAKey = "ca.crt"
	// clientCAFile is the file name of the client CA certificates in the pod, regardless of their key in the Secret or
	// ConfigMap.
	clientCAFile = "ca.crt"
)

// clientOptions copies the WampCluster's listener settings and limits into the router configuration. Unset fields stay
// unset, so that the router applies its own defaults.
func clientOptions(config *v1alpha1.RouterConfiguration, cluster *v1alpha1.WampCluster) {
	listener := cluster.Spec.Listener
	config.Limits, config.WebSocket = cluster.Spec.Limits, listener.WebSocket
	config.LongPoll, config.ProxyProtocol = listener.LongPoll, listener.ProxyProtocol
	config.TrustedProxies = listener.TrustedProxies
	if tls := listener.TLS; tls != nil {
		config.TLS = &v1alpha1.RouterTLS{CertFile: tlsDir + "/tls.crt", KeyFile: tlsDir + "/tls.key", ClientAuth: tls.ClientAuth}
		if tls.ClientCA != nil {
			config.TLS.ClientCAFile = clientCADir + "/" + clientCAFile
		}
	}
}

// clientCA returns spec.listener.tls.clientCA, or nil if it is not set.
func clientCA(cluster *v1alpha1.WampCluster) *v1alpha1.ClientCA {
	if tls := cluster.Spec.Listener.TLS; tls != nil {
		return tls.ClientCA
	}
	return nil
}
