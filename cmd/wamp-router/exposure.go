package main

import (
	"fmt"
	"net"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// exposureWarnings warns if clients send tickets over the network without TLS.
func exposureWarnings(cfg *v1alpha1.RouterConfiguration, docs *config.Documents) []string {
	if cfg.TLS != nil || isLoopback(cfg.Listen) {
		return nil
	}
	var warnings []string
	for _, realm := range docs.Realms {
		if acceptsTickets(&realm.Spec) {
			warnings = append(warnings, fmt.Sprintf("clients of realm %s send tickets or tokens, and the port for clients has no TLS: "+
				"set tls, unless a proxy terminates TLS and the network behind it is trusted", realm.Spec.Realm))
		}
	}
	return warnings
}

func acceptsTickets(realm *v1alpha1.WampRealmSpec) bool {
	return len(realm.Tokens) > 0 ||
		slices.ContainsFunc(realm.Principals, func(p v1alpha1.Principal) bool { return p.Ticket != nil }) ||
		slices.ContainsFunc(realm.Authenticators, func(a v1alpha1.Authenticator) bool { return slices.Contains(a.Methods, "ticket") })
}

// partitionWarnings returns a warning if two routers have no stated partition policy. Their number is in the WampCluster, or
// else in peersFile.
func partitionWarnings(peersFile string, docs *config.Documents, partitioning config.Partitioning) []string {
	warning := partitioning.Warning
	switch {
	case warning == "":
		return nil
	case docs.Cluster == nil || int(*docs.Cluster.Spec.Replicas) != partitioning.Size:
		return []string{config.ProblemIn(peersFile, "replicas", warning).Error()}
	case docs.Cluster.Status.PartitionPolicy == v1alpha1.PartitionMajority: // the operator has scaled it to two
		warning = "two routers have no partitionPolicy and keep Majority, so the cluster stops while either is lost or replaced: " +
			"run three routers, or set spec.partitionPolicy to AllSides"
	}
	return []string{docs.ProblemInCluster("spec.replicas", warning).Error()}
}

// coldStartNotes returns a note if the routers of a cluster have no peers file, and take their number from the WampCluster.
func coldStartNotes(file string, peers *v1alpha1.RouterPeers, partitioning config.Partitioning) []string {
	if peers.Replicas > 0 || partitioning.Size < 2 {
		return nil
	}
	return []string{config.ProblemIn(file, "cluster", fmt.Sprintf(
		"without %s, a starting router waits for more than half of the WampCluster's %d replicas: write that file with the number of routers that run",
		v1alpha1.RouterPeersFile, partitioning.Size)).Error()}
}

// replicaCountWarnings returns a warning if the peers file and the WampCluster specify different numbers of routers.
func replicaCountWarnings(peers *v1alpha1.RouterPeers, docs *config.Documents) []string {
	partitioning, err := docs.Partitioning(config.Routers{Peers: int(peers.Replicas)})
	if err != nil || peers.Replicas == 0 || partitioning.Size == 0 || partitioning.Size == int(peers.Replicas) {
		return nil
	}
	return []string{fmt.Sprintf("%s has %s and WampCluster %s has %d, so routers disagree on what a majority is: set replicas to the same number in both",
		v1alpha1.RouterPeersFile, phrase.Count(peers.Replicas, "router"), docs.Cluster.Name, partitioning.Size)}
}

// ordinalWarnings returns a warning if the ordinal in this router's name is not below the replica count. Such a router never
// counts towards a majority.
func ordinalWarnings(cfg *v1alpha1.RouterConfiguration, peers *v1alpha1.RouterPeers, partitioning config.Partitioning) []string {
	if cfg.Cluster == nil || partitioning.Quorum() == 0 {
		return nil
	}
	replicas := max(int(peers.Replicas), partitioning.Size)
	if majority.MinSize(peers.NamePrefix, cfg.Cluster.Replica) <= int64(replicas) {
		return nil
	}
	return []string{fmt.Sprintf("router %s counts in no majority, because its number is not below %d: number the routers from 0 without gaps, or remove namePrefix from %s",
		cfg.Cluster.Replica, replicas, v1alpha1.RouterPeersFile)}
}

// isLoopback reports whether the host of a listen address is localhost or a loopback IP address.
func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
