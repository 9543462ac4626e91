package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// RouterPeersFile is the name of the file with RouterPeers. It is in the folder of the RouterConfiguration.
const RouterPeersFile = "peers.yaml"

// RouterPeers is the file peers.yaml in the folder of a RouterConfiguration: how many replicas there should
// be. With it, replicas that start and find none that serves wait for one another, so that they become one
// dealer even if host names cannot be looked up. Without it each one serves after a while with those that
// it has found. The file may be absent, and is read again when it changes.
//
// In Kubernetes the operator writes it into the ConfigMap with the configuration.
type RouterPeers struct {
	metav1.TypeMeta `json:",inline"`

	// Replicas is how many replicas there should be. Replicas that start found a cluster when all of them
	// are there, or after ten seconds more than half.
	Replicas int32 `json:"replicas"`
	// NamePrefix is what the names of the replicas begin with, when a number from 0 follows: "demo-" for
	// demo-0 and demo-1. Then half of the replicas will do, if number 0 is among them. With partitionPolicy
	// Majority, a numbered replica counts only if its number is below spec.replicas of the WampCluster.
	NamePrefix string `json:"namePrefix,omitempty"`
	// Join are addresses, IP:port, each of which leads to the gossip port of any replica, another one each
	// time: a load balancer, or a Service.
	Join []string `json:"join,omitempty"`
	// Founder is the replica that serves without waiting for others, by the name that it has in the cluster
	// for one run of its process (member in its state).
	Founder string `json:"founder,omitempty"`
}
