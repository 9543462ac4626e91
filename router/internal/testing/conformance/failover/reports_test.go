package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestOutageOfARouterWithoutCalleesIsNotReportedAsATakeOver(t *testing.T) {
	t.Parallel()
	for _, fields := range []string{"hold: 1s", "failover: {}"} {
		t.Run(fields, func(t *testing.T) {
			withStandbys(t, "first", fields, "", func(_ *testing.T, s *standbyService) {
				s.start(2, "a")
				s.start(1, "b")
				for _, outage := range []time.Duration{700 * time.Millisecond, 4 * time.Second} {
					s.c.Split(0)
					time.Sleep(outage)
					s.c.Heal()
					s.c.Settle()
					time.Sleep(3 * time.Second)
				}
				for replica := range 3 {
					s.expectActiveChanges(replica, "a Registered")
				}
			})
		})
	}
}

func TestAllRoutersReportTheFirstSwitchoverWithItsCause(t *testing.T) {
	withStandbys(t, "first", "", "", func(t *testing.T, s *standbyService) {
		s.uris = s.uris[:1]
		s.start(0, "a")
		b := s.start(1, "b")
		var all []<-chan *wamptest.Message
		for replica := range 3 {
			all = append(all, s.c.Join(replica).Listen("wamp.registration.on_active", nil))
		}
		s.c.Net.Cut(s.c.IP(0), s.c.IP(2)) // The cut makes replica 2 learn that b is active before it learns that a has stepped down.
		time.AfterFunc(200*time.Millisecond, s.c.Heal)
		s.callMeta(b, switchoverURI, nil)
		for replica, events := range all {
			for active := int64(0); active != int64(b.ID); {
				e := wamptest.Receive(t, events)
				if active = wholeNumber(e.Args[0]); e.Args[2].(map[string]any)["cause"] != "Switchover" {
					t.Errorf("replica %d published %v, want the cause Switchover", replica, e.Args)
				}
			}
		}
	})
}

func TestDrainAfterASwitchoverAnnouncesTheNewActiveCalleeOnce(t *testing.T) {
	withStandbys(t, "first", "", "", func(t *testing.T, s *standbyService) {
		s.uris = s.uris[:1]
		a := s.start(0, "a")
		s.start(1, "b")
		s.callMeta(a, switchoverURI, nil)
		events := a.Listen("wamp.registration.on_active", nil)
		<-s.c.Drain(1)
		activations := 0
		for len(events) > 0 {
			if e := <-events; wholeNumber(e.Args[0]) != 0 {
				activations++
			}
		}
		if got := s.callMeta(a, "wamp.registration.get_active", nil); activations != 1 || got["cause"] != "Drain" {
			t.Errorf("%d activations, the last one %v; want one for Drain", activations, got)
		}
	})
}
