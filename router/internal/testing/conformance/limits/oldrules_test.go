package limits_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// A session that was last active under earlier rules does not keep those rules in memory.
func TestIdleSessionsKeepNoOldRules(t *testing.T) {
	var realm strings.Builder
	realm.WriteString(routertest.OpenRealm + "  principals:\n")
	for i := range 500 {
		fmt.Fprintf(&realm, "    - {authid: device-%d, role: all, cryptosign: {publicKeys: ['%064x']}}\n", i, i)
	}
	routertest.Run(t, routertest.Config{Documents: realm.String()}, func(t *testing.T, c *routertest.Cluster) {
		suite.Provide(t, c.Join(0), "add", func(*wamptest.Message) any { return 1 })
		editAndJoin := func(edit int) {
			c.Declare(realm.String() + routertest.Procedure(fmt.Sprint("p", edit), "invoke: first"))
			client := c.Join(0)
			topic := fmt.Sprint("topic", edit)
			events := client.Listen(topic, nil)
			if _, err := client.Publish(topic, map[string]any{"exclude_me": false}); err != nil {
				t.Fatal(err)
			}
			wamptest.Receive(t, events)
			_, stream := client.StartOptions("add", map[string]any{"receive_progress": true}, nil)
			if _, err := client.Await(stream); err != nil {
				t.Fatal(err)
			}
		}
		editAndJoin(0)
		before := int64(heldMemory())
		const edits = 10
		for edit := range edits {
			editAndJoin(edit + 1)
		}
		if each := (int64(heldMemory()) - before) / edits; each > 150<<10 {
			t.Errorf("each edit and session takes %d KiB, want at most 150", each>>10)
		}
	})
}
