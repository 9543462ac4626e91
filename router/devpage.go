package router

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
)

// devSource supplies the data for the web page of a development cluster. It implements ui.Source.
type devSource struct {
	replicas int
	client   http.Client

	mu      sync.Mutex
	routers []*Router
}

func (s *devSource) add(r *Router) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.routers = append(s.routers, r)
}

func (s *devSource) replace(i int, r *Router) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.routers[i] = r
}

// gossipAddresses returns the gossip addresses of the routers, omitting the router passed as except.
func (s *devSource) gossipAddresses(except *Router) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var addresses []string
	for _, r := range s.routers {
		if r != except {
			addresses = append(addresses, r.GossipAddress())
		}
	}
	return addresses
}

// Look returns the current state of the development cluster for the web page. It implements ui.Source.
func (s *devSource) Look(context.Context) (*ui.Cluster, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := &ui.Cluster{Name: "wamp-router dev", Replicas: s.replicas, Standalone: true}
	for _, r := range s.routers {
		address := r.AdminAddress()
		out.Routers = append(out.Routers, ui.Router{
			Name: r.replica(), ID: address, Place: r.Address(),
			Get: view.NewAdminClient(&s.client, "http://"+address, ""),
		})
	}
	if len(s.routers) > 0 {
		out.Declared, out.Known = s.routers[0].declarations(), true
	}
	return out, nil
}

// CommandLine returns the command "wamp VERB" with the address flags for this cluster, which the web page shows for copying.
// It returns nil for an unsupported verb.
func (s *devSource) CommandLine(verb string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var clients, admin []string
	for _, r := range s.routers {
		clients = append(clients, r.Address())
		admin = append(admin, r.AdminAddress())
	}
	var flags []string
	switch verb {
	case "switchover", "rebalance":
		flags = []string{"--address", strings.Join(clients, ",")}
	case "calls", "events", "top":
		flags = []string{"--admin", strings.Join(admin, ",")}
	default:
		return nil
	}
	if slices.Equal(clients, []string{"127.0.0.1:8080", "127.0.0.1:8090", "127.0.0.1:8100"}) {
		flags = nil // the command wamp uses these addresses by default
	}
	return append([]string{"wamp", verb}, flags...)
}

// declarations returns the WampProcedures that the router serves, in the form that the web page needs.
func (r *Router) declarations() []ui.Declaration {
	r.applyMu.Lock()
	defer r.applyMu.Unlock()
	var out []ui.Declaration
	if r.appliedDocuments != nil {
		for _, p := range r.appliedDocuments.Procedures {
			out = append(out, ui.NewDeclaration(p))
		}
	}
	return out
}
