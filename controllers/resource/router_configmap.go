package resource

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The name of the router's configuration file, and the mount paths of the volumes in its container.
const (
	ConfigFile = "router.yaml"

	configDir    = "/etc/wamp/router"
	documentsDir = "/etc/wamp/documents"
	gossipDir    = "/etc/wamp/gossip"
	adminDir     = "/etc/wamp/admin"
	tlsDir       = "/etc/wamp/tls"
	clientCADir  = "/etc/wamp/client-ca"
)

// RouterConfiguration returns the content of router.yaml, which all routers of the cluster share. It does not depend on the
// number of replicas, on realms or on procedures.
func RouterConfiguration(cluster *v1alpha1.WampCluster) *v1alpha1.RouterConfiguration {
	config := &v1alpha1.RouterConfiguration{
		APIVersion: v1alpha1.GroupVersion.String(),
		Kind:       v1alpha1.KindRouterConfiguration,
		Listen:     listen(ClientPort(cluster)),
		Admin: v1alpha1.RouterAdmin{
			Listen:    listen(PortAdmin),
			TokenFile: adminDir + "/" + AdminToken,
		},
		Cluster: &v1alpha1.RouterClusterConfiguration{
			Name:    cluster.Namespace + "/" + cluster.Name,
			Gossip:  listen(PortGossip),
			Links:   listen(PortLinks),
			Join:    []string{HeadlessServiceName(cluster.Name) + "." + cluster.Namespace + ".svc"},
			KeyFile: gossipDir + "/" + GossipKey,
		},
		Tracing:      cluster.Spec.Tracing,
		Documents:    []string{documentsDir},
		DrainTimeout: &metav1.Duration{Duration: drainTimeout(cluster)},
	}
	if delay := drainDelay(cluster); delay > 0 {
		config.DrainDelay = &metav1.Duration{Duration: delay}
	}
	if mode := cluster.Spec.EventLoop; mode != v1alpha1.EventLoopAuto { // omit the default, so that it causes no restart
		config.EventLoop = mode
	}
	if timeout := cluster.Spec.LinkTimeout; timeout != nil && timeout.Duration != v1alpha1.DefaultLinkTimeout {
		config.Cluster.LinkTimeout = timeout
	}
	clientOptions(config, cluster)
	return config
}

// RouterConfigMap returns the ConfigMap with router.yaml and peers.yaml. peers.yaml changes while routers run, so it must
// not affect the pod template.
//
// A label excludes the ConfigMap from Velero backups, unless spec.commonMetadata overrides it. Both files contain the
// addresses of this namespace's routers, so they are of no use in another namespace. A router that gets them there waits.
func RouterConfigMap(cluster *v1alpha1.WampCluster, peers *v1alpha1.RouterPeers) *corev1ac.ConfigMapApplyConfiguration {
	return corev1ac.ConfigMap(ConfigName(cluster.Name), cluster.Namespace).
		WithLabels(map[string]string{labelExcludeFromBackup: "true"}).
		WithLabels(objectLabels(cluster, nil)).
		WithAnnotations(objectAnnotations(cluster)).
		WithOwnerReferences(ownerReference(cluster)).
		WithData(map[string]string{
			ConfigFile:               string(routerConfigFile(cluster)),
			v1alpha1.RouterPeersFile: peersFile(peers),
		})
}

func routerConfigFile(cluster *v1alpha1.WampCluster) []byte {
	content, err := yaml.Marshal(RouterConfiguration(cluster))
	if err != nil {
		// Only some control characters make this fail, and the reconciler refuses a spec with those first.
		panic(fmt.Sprintf("marshalling a RouterConfiguration: %v", err))
	}
	return content
}

func listen(port int32) string {
	return fmt.Sprintf(":%d", port)
}

func drainTimeout(cluster *v1alpha1.WampCluster) time.Duration {
	if d := cluster.Spec.DrainTimeout; d != nil {
		return d.Duration
	}
	return 20 * time.Second
}

func drainDelay(cluster *v1alpha1.WampCluster) time.Duration {
	if d := cluster.Spec.DrainDelay; d != nil {
		return d.Duration
	}
	return 0
}
