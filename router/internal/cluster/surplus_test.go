package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/rules/majority"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

func TestSurplus(t *testing.T) {
	t.Parallel()
	const (
		unsafe  = "4 routers run, but replicas of the WampCluster is 3, so a network split can leave two majorities, each with an active instance"
		skipped = "one router counts in no majority, because its number is not below 3, and a router with a lower number is missing"
		leftOut = "5 routers run, but replicas of the WampCluster is 3, so 2 of them count in no majority"
	)
	for _, test := range []struct {
		name string
		size int64
		// linked and unlinked list the peers of r0 with and without a link. Only names that begin with r have an
		// ordinal.
		linked, unlinked string
		want             string
	}{
		{name: "as many routers as the size", size: 3, linked: "a b"},
		{name: "one surplus router without an ordinal", size: 3, linked: "r1 r2 a", want: unsafe},
		{name: "one surplus router with an ordinal", size: 3, linked: "r1 r2 r3"},
		{name: "two surplus routers with ordinals", size: 3, linked: "r1 r2 r3 r4", want: leftOut},
		{name: "an ordinal is skipped", size: 3, linked: "r1 r3", want: skipped},
		{name: "a router has been replaced", size: 3, linked: "a c", unlinked: "b"},
		{name: "a router has restarted", size: 3, linked: "a b b"},
		{name: "the policy is AllSides", linked: "a b c"},
	} {
		n := &Node{table: registry.New(), self: registry.NewMember("r0.1", "r0")}
		n.table.Quorum.Store(test.size)
		n.table.MinSize.Store(1)
		linked := strings.Fields(test.linked)
		for i, replica := range strings.Fields(test.linked + " " + test.unlinked) {
			m := registry.NewMember(member.ID(fmt.Sprint(replica, ".", i)), replica)
			m.MinSize.Store(majority.MinSize("r", replica))
			m.Connected.Store(i < len(linked))
			n.table.Members.Store(m.Hash, m)
		}
		got := n.Surplus()
		if got != test.want {
			t.Errorf("%s: Surplus = %q, want %q", test.name, got, test.want)
		}
	}
}
