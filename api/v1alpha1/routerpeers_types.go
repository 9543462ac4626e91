package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RouterPeersFile is the name of the file with RouterPeers. It is in the folder of the RouterConfiguration.
const RouterPeersFile = "peers.yaml"

// RouterPeers is the file peers.yaml, next to the RouterConfiguration. It states how many routers to expect.
// Starting routers that find no running cluster wait for one another, so they form a single cluster even if DNS fails. Without
// the operator, it also gives the size of the cluster unless a WampCluster does, and one of the two is required. The file is
// reloaded when it changes.
//
// In Kubernetes the operator writes it into the ConfigMap with the configuration.
type RouterPeers struct {
	metav1.TypeMeta `json:",inline"`

	// Replicas is the expected number of routers. Starting routers form a new cluster once all are present, or after ten
	// seconds if more than half are.
	Replicas int32 `json:"replicas"`
	// NamePrefix is the part of the routers' names before their ordinal: "demo-" for demo-0 and demo-1. If it is set,
	// exactly half of the routers can form a cluster, provided that they include ordinal 0. With partitionPolicy Majority,
	// only routers with an ordinal below the WampCluster's spec.replicas count toward a majority.
	NamePrefix string `json:"namePrefix,omitempty"`
	// Join lists the IP:port addresses of load balancers or Services in front of the routers' gossip ports. Each connection
	// to one may reach a different router.
	Join []string `json:"join,omitempty"`
	// Founder identifies a router process that may start the cluster without waiting for others, by its
	// RouterReplicaState.Member.
	Founder string `json:"founder,omitempty"`
}
