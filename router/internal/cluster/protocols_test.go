package cluster

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

// startWithVersions starts a node that supports the given range of protocol versions.
func startWithVersions(t *testing.T, net *memnet.Net, number int, p member.Versions) (*Node, *logbuffer.Buffer) {
	t.Helper()
	ip := fmt.Sprintf("10.0.0.%d", number)
	log := &logbuffer.Buffer{}
	n, err := Start(Config{
		Cluster: "bubble", Replica: fmt.Sprintf("r%d", number), Logger: slog.New(slog.NewTextHandler(log, nil)),
		Host: silentHost{}, Fabric: net.Host(ip), versions: p,
		Network: &Network{
			Gossip: fmt.Sprintf("0.0.0.0:%d", memnet.GossipPort), Links: fmt.Sprintf("0.0.0.0:%d", memnet.LinksPort),
			Advertise: ip, Join: []string{memnet.RoutersName},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return n, log
}

// A replica that shares no protocol version with the running replicas stays unready, and both sides log why. It begins to serve when
// the incompatible replicas are gone.
func TestReplicaOfAnotherRelease(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(1)
		old, oldLog := startWithVersions(t, net, 1, member.Versions{Least: 3, Most: 5})
		time.Sleep(founding.JoinWait)
		if !old.Joined() || old.Waiting() != "" {
			t.Fatalf("the first replica is not ready: %s", old.Waiting())
		}
		var young []*Node
		for number := range 2 { // Start two new replicas, which are compatible only with each other.
			n, log := startWithVersions(t, net, 2+number, member.Versions{Least: member.OldestProtocol, Most: member.CurrentProtocol})
			young = append(young, n)
			time.Sleep(3 * founding.JoinWait)
			for _, n := range young {
				if why := n.Waiting(); n.Joined() || !strings.Contains(why, "speaks version 5") {
					t.Errorf("%s: Joined = %v, Waiting = %s; want false, and a reason that names version 5", n.Member(), n.Joined(), why)
				}
			}
			for who, log := range map[string]*logbuffer.Buffer{"the old replica": oldLog, "the new replica": log} {
				names := []string{old.Member(), n.Member()}
				if log != oldLog {
					names[0] = "speaks version 5" // memberlist does not report the name of the older member
				}
				for _, name := range names {
					if got := strings.Count(log.String(), "refused a router"); got == 0 || got > len(young) || !strings.Contains(log.String(), name) {
						t.Errorf("%s logged %d refusals, want at least one, at most one for each new replica, and the text %s:\n%s", who, got, name, log)
					}
				}
			}
		}
		if !old.Joined() || len(old.Members()) != 1 {
			t.Errorf("the first replica: Joined = %v, Members = %v; want true and only itself", old.Joined(), old.Members())
		}
		if err := old.Close(); err != nil {
			t.Error(err)
		}
		net.Withdraw("10.0.0.1")
		time.Sleep(founding.JoinWait)
		for _, n := range young {
			if !n.Joined() || len(n.Members()) != 2 {
				t.Errorf("%s: Joined = %v, Members = %v, Waiting = %s; want true and 2 members", n.Member(), n.Joined(), n.Members(), n.Waiting())
			}
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute)
	})
}

// Replicas with overlapping protocol ranges form one cluster, and each pair uses the highest common version.
func TestReplicasOfReleasesThatOverlap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(2)
		speaks := []member.Versions{
			{Least: 8, Most: 9}, // release 0.16.0
			{Least: member.OldestProtocol, Most: member.CurrentProtocol},
			{Least: member.OldestProtocol, Most: member.CurrentProtocol + 1},
		}
		var nodes []*Node
		for i, p := range speaks {
			n, _ := startWithVersions(t, net, 1+i, p)
			nodes = append(nodes, n)
		}
		time.Sleep(founding.JoinWait)
		for i, n := range nodes {
			if !n.Joined() || len(n.Members()) != len(nodes) {
				t.Errorf("%s: Joined = %v, Members = %v, Waiting = %s; want true and all replicas", n.Member(), n.Joined(), n.Members(), n.Waiting())
			}
			for j, other := range nodes {
				want, _ := speaks[i].Common(speaks[j])
				if l := n.links.LinkTo(other.self.ID); l != nil && (l.Version() != want) {
					t.Errorf("%s and %s use protocol version %d, want %d", n.Member(), other.Member(), l.Version(), want)
				}
			}
		}
		for _, n := range nodes {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute)
	})
}

// This release can join a later one that has dropped the oldest protocol. Overlapping ranges are not enough for that:
// gossip refuses a member whose current version is below another member's minimum.
func TestNextReleaseMayDropTheOldestProtocol(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := memnet.New(3)
		current, _ := startWithVersions(t, net, 1, member.Versions{Least: member.OldestProtocol, Most: member.CurrentProtocol})
		next, _ := startWithVersions(t, net, 2, member.Versions{Least: member.CurrentProtocol, Most: member.CurrentProtocol + 1})
		time.Sleep(founding.JoinWait)
		nodes := []*Node{current, next}
		for _, n := range nodes {
			if !n.Joined() || len(n.Members()) != len(nodes) {
				t.Errorf("%s: Joined = %v, Members = %v, Waiting = %s; want true and all replicas", n.Member(), n.Joined(), n.Members(), n.Waiting())
			}
		}
		for _, n := range nodes {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute)
	})
}
