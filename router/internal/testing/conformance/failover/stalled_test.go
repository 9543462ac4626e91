package failover_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

// blockingLog simulates a log pipe that is not being read. Once armed, it blocks any write that contains line until released is closed.
type blockingLog struct {
	line     []byte
	armed    atomic.Bool
	released chan struct{}
}

func (l *blockingLog) Write(p []byte) (int, error) {
	if l.armed.Load() && bytes.Contains(p, l.line) {
		<-l.released
	}
	return len(p), nil
}

// A router is not ready while its control step is stalled. The test stalls the step in which the router logs that it has taken over
// the slots of a lost router. It uses the real clock, because virtual time stops while goroutines wait for the lock of that step.
func TestReadinessProbeFailsWhileTheRoutersClusterStateMachineHangs(t *testing.T) {
	t.Parallel()
	log := &blockingLog{line: []byte("took ownership of slots"), released: make(chan struct{})}
	release := sync.OnceFunc(func() { close(log.released) })
	defer release()
	dev := suite.Start(t, 2, func(c *router.DevConfig) { c.Logger = slog.New(slog.NewTextHandler(log, nil)) })
	readiness := func(want int) func() bool {
		return func() bool {
			status, _ := suite.Get(t, dev.Routers[0], "/readyz")
			return status == want
		}
	}
	suite.Eventually(t, "the router ready", readiness(http.StatusOK))

	log.armed.Store(true)
	var closing sync.WaitGroup
	closing.Go(dev.Routers[1].Close) // this router shares the log, so Close may block too
	suite.Eventually(t, "the stalled router not ready", readiness(http.StatusServiceUnavailable))

	release()
	closing.Wait()
	suite.Eventually(t, "the router ready again", readiness(http.StatusOK))
}
