package config

import (
	"fmt"
	"net"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Misread returns a Problem for each part of the configuration file, and of the peers file beside it, that a router accepts
// but does not use as written, such as a second document. Errors in these files are left to LoadRouter and LoadPeers.
func Misread(configuration string) []*Problem {
	return append(misreadIn(configuration, v1alpha1.KindRouterConfiguration), misreadIn(PeersFile(configuration), v1alpha1.KindRouterPeers)...)
}

// misreadIn is Misread for one file, which should contain one document of the given kind.
func misreadIn(path, kind string) (found []*Problem) {
	const ignored = "only the first YAML document of this file is read"
	first := true
	for doc, problem := range documentsIn(path, readAgain(path)) {
		switch {
		case first && problem != nil:
			return nil
		case problem != nil:
			return append(found, &Problem{File: path, Line: problem.Line, Message: ignored})
		case !first:
			return append(found, doc.problem("", ignored))
		}
		if written, line := topLevelField(doc.Node, "kind"); written != kind {
			return []*Problem{{File: path, Line: line, Message: fmt.Sprintf("the kind %s is not %s, so the router runs without a %[2]s", written, kind)}}
		}
		found = gossipHostName(doc)
		first = false
	}
	return found
}

// gossipHostName returns a problem if the host in cluster.gossip is a name, because gossip then listens on all addresses.
// The router does not resolve the name: Debian maps a machine's own name to 127.0.1.1, which no other router could reach.
func gossipHostName(doc *document) []*Problem {
	cluster := valueOf(doc.Node, "cluster")
	host, _, _ := net.SplitHostPort(valueOf(cluster, "gossip").Value)
	if host == "" || gossipsOnLoopback(host, valueOf(cluster, "advertise").Value) || net.ParseIP(host) != nil {
		return nil
	}
	return []*Problem{doc.problem("cluster.gossip", "with a name as its host, gossip listens on all addresses: write an IP address")}
}
