package gossip

import (
	"context"
	"log"
	"log/slog"
	"strings"
	"testing"

	"github.com/hashicorp/memberlist"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// loopback is a Network that uses the sockets of the operating system, and no DNS.
type loopback struct{}

func (loopback) Resolve(_ context.Context, host string) ([]string, error) { return []string{host}, nil }

func (loopback) Transport(string, int, *log.Logger) (memberlist.Transport, error) { return nil, nil }

func startMember(t *testing.T, cluster string, join ...string) *Gossip {
	t.Helper()
	return startNamedMember(t, cluster, cluster, join...)
}

func startNamedMember(t *testing.T, cluster, name string, join ...string) *Gossip {
	t.Helper()
	g, err := Start(&Config{
		Cluster: cluster, Replica: name, ID: member.ID(name), Listen: "127.0.0.1:0", Advertise: "127.0.0.1", Join: join,
		ListVersion: func() uint64 { return 0 }, Versions: member.Versions{Least: 3, Most: 3},
		Network: loopback{}, Logger: slog.New(slog.DiscardHandler),
	})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = g.list.Shutdown() })
	return g
}

func TestJoinErrorNamesAnotherClusterNameAsACause(t *testing.T) {
	address := startMember(t, "shop").list.LocalNode().Address()
	g := startMember(t, "shpo", address)
	found, _ := g.joinNames(t.Context())
	g.joinViaLoadBalancer(address)
	for _, err := range []error{found.Err, g.Search.findings.JoinErr} {
		if err == nil || !strings.Contains(err.Error(), "another cluster.name") {
			t.Errorf("join error = %v, want one that mentions cluster.name", err)
		}
	}
}

func TestRefusedJoinIsNotBlamedOnTheClusterName(t *testing.T) {
	const why = "dial tcp 127.0.0.1:7946: connect: connection refused"
	if got := explainClosedConnection(why); got != why {
		t.Errorf("got %q, want the error unchanged", got)
	}
}
