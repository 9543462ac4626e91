package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// A preferred instance that keeps failing comes last among equal standbys. These tests check the limits of that rule.

func TestRollingReleasesStayWithThePreferredInstances(t *testing.T) {
	eachPartitionPolicy(t, func(t *testing.T, cluster string) {
		withFenced(t, "first", cluster+routertest.Service("svc", "failover: {prefer: ['east-*']}"), func(_ *testing.T, f *fenced) {
			east := []*instance{f.start(0, "east-0"), f.start(1, "east-1")}
			f.start(2, "west")
			for step := range 12 {
				time.Sleep(2 * time.Second)
				i := step % 2
				_, err := east[i].Call(leaveURI)
				f.must(err)
				east[i].Kill()
				time.Sleep(time.Second)
				f.servedBy(east[1-i].name, "svc.a")
				east[i] = f.start(step%3, east[i].name)
			}
		})
	})
}

func TestInstanceThatCrashedTwiceBringsItsProcedureBack(t *testing.T) {
	service := routertest.Service("svc", "failover: {prefer: [east], failbackAfter: 1h}")
	withFenced(t, "first", service, func(_ *testing.T, f *fenced) {
		east := f.start(0, "east", "svc.a", "svc.b")
		f.start(1, "west", "svc.a")
		for range 2 {
			time.Sleep(2 * time.Second)
			east.Kill()
			time.Sleep(time.Second)
			f.servedBy("west", "svc.a")
			east = f.start(0, "east", "svc.a", "svc.b")
			f.answersWithin("east", 30*time.Second)
			f.servedBy("east", "svc.b")
		}
	})
}

func TestInstanceThatCrashedTwiceKeepsItsPreferredName(t *testing.T) {
	withStandbys(t, "first", "failover: {prefer: [a], failbackAfter: 4s}", standbyTokens(), func(t *testing.T, s *standbyService) {
		register := func(c *wamptest.Client, answer string) *wamptest.Client {
			if err := s.register(c, answer); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			return c
		}
		a := register(s.logIn(0, "a", time.Hour), "a")
		register(s.logIn(1, "b", time.Hour), "b")
		for range 2 {
			time.Sleep(5 * time.Second)
			s.answers(2, "a")
			a.Kill()
			time.Sleep(time.Second)
			a = register(s.logIn(0, "a", time.Hour), "a")
		}
		register(s.join(2, "a"), "anonymous")
		time.Sleep(4 * time.Second)
		s.answers(2, "b")
	})
}
