package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestReplicaOwnsNothingBeforeItHasDeclarations(t *testing.T) {
	t.Parallel()
	first := startNodes(t, 1)[0]
	late, err := Start(Config{
		Cluster: wamptest.Cluster(t), Replica: "late", Logger: testLogger(), Host: silentHost{}, AwaitDeclarations: true,
		Network: &Network{Gossip: "127.0.0.1:0", Links: "127.0.0.1:0", Advertise: "127.0.0.1", Join: []string{first.GossipAddress()}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = late.Close() }()
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		if why := late.Waiting(); !strings.Contains(why, "documents") || len(late.Members()) != 2 {
			return fmt.Errorf("the replica has the members %v and waits for %q", late.Members(), why)
		}
		return nil
	})
	for i := range first.table.Slots {
		if first.table.Slots[i].Owner.Load() != first.self {
			t.Fatalf("slot %d is not owned by the first replica, although the second has no documents", i)
		}
	}

	late.SetDeclared(nil)
	testwait.UntilNoError(t, wamptest.Timeout, func() error {
		if !late.Joined() {
			return errors.New(late.Waiting())
		}
		return nil
	})
}
