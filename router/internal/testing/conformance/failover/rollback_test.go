package failover_test

import (
	"testing"
	"time"
)

// A release and its immediate rollback do not move the job out of the favored group. The instances are busy and send no GOODBYE, so
// the rollback looks like a second crash, of instances that have joined after the first.
func TestJobStaysWithPreferredInstancesInARollbackThatEndsThemWithoutGoodbye(t *testing.T) {
	const size = 3
	withEastGroup(t, size, func(t *testing.T, g *eastGroup, spare *job) {
		for range 2 * size {
			g.add()
			g.kill(0)
			time.Sleep(2 * time.Second)
		}
		if g.indexOfRunningJob() != 0 || spare.state().starts > 0 {
			t.Errorf("instance %d of the group has the job, and the job of the spare instance is %+v, "+
				"want only instance 0 to run it", g.indexOfRunningJob(), spare.state())
		}
	})
}
