package membership_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// A large cluster forms, and removes ten members that fail at the same time.
func TestManyMembers(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	members := testrun.ByLevel(22, 22, 60)
	setup{routers: 5, added: members - 5}.run(t, func(c *cluster) {
		c.start(numbers(5, members)...)
		start := time.Now()
		c.awaitSettled(30 * time.Second)
		t.Logf("%d members are one cluster after %v", members, time.Since(start))
		c.load.awaitCallees()
		c.load.begin()
		time.Sleep(time.Second)
		for _, i := range numbers(members-10, members) {
			c.crash(i, true)
		}
		took := c.awaitSettled(5 * time.Second)
		t.Logf("ten that fell silent at once are gone after %v", took)
		c.load.endFaults()
		time.Sleep(time.Second)
		c.awaitSettled(time.Second)
	})
}
