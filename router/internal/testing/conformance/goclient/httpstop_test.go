package goclient_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// A stopping router answers an HTTP call that arrives during the last steps of its drain. A load balancer does not move an open
// connection, and those steps take long if another router is slow.
func TestStoppingRouterAnswersALateHTTPCall(t *testing.T) {
	t.Parallel()
	withBatchFixture(t, "rotation: Replica, queue: {timeout: 10s}", 3*time.Second, func(s *batchFixture) {
		stopped := s.Drain(0)
		time.Sleep(900 * time.Millisecond)
		s.Pause(1)
		time.Sleep(200 * time.Millisecond)
		s.open.Go(func() {
			if err := postWork(s.HTTP(), s.Address(0), "0"); err != nil {
				s.t.Error(err)
			}
		})
		time.Sleep(100 * time.Millisecond)
		s.Resume(1)
		<-stopped
	})
}

// The response to an HTTP call that outlasts the start of a drain closes its connection. Without that, the client would send
// its next call just when the router closes the connection.
func TestHTTPCallThatOutlastsTheStartOfADrainEndsItsConnection(t *testing.T) {
	t.Parallel()
	withBatchFixture(t, "", 3*time.Second, func(s *batchFixture) {
		web := &http.Client{Transport: &http.Transport{DialContext: s.NetDial}}
		defer web.CloseIdleConnections()
		s.open.Go(func() {
			time.Sleep(time.Second)
			<-s.Drain(0)
		})
		answer, err := web.Post("http://"+s.Address(0)+"/realm1/call/jobs.work", "application/json", strings.NewReader("{}"))
		if err != nil {
			s.t.Fatal(err)
		}
		_ = answer.Body.Close()
		if answer.StatusCode != http.StatusOK || !answer.Close {
			s.t.Errorf("the response has status %d and Close = %t, want 200 and true", answer.StatusCode, answer.Close)
		}
	})
}

func TestHTTPCallThatStillWaitsAtTheDeadlineIsMarkedAsNotExecuted(t *testing.T) {
	t.Parallel()
	withBatchFixture(t, "", 25*time.Second, func(s *batchFixture) {
		s.begin(dial(s.t, virtual(s.Cluster, 1)), 0)
		time.Sleep(time.Second)
		stopped := s.Drain(0)
		err := postWork(s.HTTP(), s.Address(0), "1")
		if err == nil || !strings.Contains(err.Error(), "status 503") || !strings.Contains(err.Error(), wampext.NotExecutedKey) {
			s.t.Errorf("got %v, want a refusal", err)
		}
		<-stopped
		s.expect(1)
	})
}
