package main

import (
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/config"
)

// proxyNotes returns a note for each network in trustedProxies that contains all addresses of its family. It looks at the
// WampCluster, and at those of the router's configuration. They are notes rather than warnings, so that --strict keeps
// accepting files that routers already run with.
func proxyNotes(configured []string, docs *config.Documents) []string {
	var networks []string
	if docs.Cluster != nil {
		networks = append(networks, docs.Cluster.Spec.Listener.TrustedProxies...)
	}
	networks = append(networks, configured...)
	var notes []string
	for _, network := range networks {
		if strings.HasSuffix(network, "/0") {
			notes = append(notes, fmt.Sprintf("trustedProxies lists %s, so the clients in it count as proxies and share their proxy's address: "+
				"list only the networks of your proxies", network))
		}
	}
	return notes
}
