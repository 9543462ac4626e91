package failover_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// tokenIssuerYAML returns YAML that continues the spec of routertest.OpenRealm with the issuer of suite.LoginToken.
func tokenIssuerYAML() string {
	keys, _ := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: suite.LoginKey.Public()}}})
	return `  tokens: [{issuer: "https://login.example.com", audience: wamp, role: all, keysRef: {name: login, key: keys}}]
---
{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {keys: '` + string(keys) + `'}}
`
}

// logIn opens a session that authenticates with a token and passes its instance name in the URL.
func (s *standbyService) logIn(replica int, instance string, valid time.Duration) *wamptest.Client {
	s.t.Helper()
	token, err := suite.LoginToken(valid)
	if err != nil {
		s.t.Fatal(err)
	}
	if s.host == nil {
		s.host = s.c.ClientHost("10.0.2.1")
	}
	conn := s.c.DialFrom(s.host, "ws://"+s.c.Address(replica)+"/ws?instance="+instance, wamp.JSON)
	client, err := wamptest.LogIn(s.t, conn, routertest.Realm, wamptest.WithTicket("", token))
	if err != nil {
		s.t.Fatal(err)
	}
	return client
}

func TestInstanceThatReconnectsBeforeTheReturnWithinTimeoutIsNotReplaced(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for name, tc := range map[string]struct {
		invoke, fields, more string
		keys                 int
	}{
		"invoke first":             {invoke: "first", fields: "failover: {returnWithin: 5s}"},
		"invoke last":              {invoke: "last", fields: "failover: {returnWithin: 5s}"},
		"invoke single":            {invoke: "single", fields: "failover: {returnWithin: 5s}"},
		"an exclusive procedure":   {invoke: "first", fields: "failover: {returnWithin: 5s, exclusive: true}", more: majorityOfThree},
		"selection by routing key": {invoke: "random", fields: "selection: {by: Key}, failover: {returnWithin: 5s}", keys: 8},
	} {
		t.Run(name, func(t *testing.T) {
			withStandbys(t, tc.invoke, tc.fields, tokenIssuerYAML()+tc.more, func(t *testing.T, s *standbyService) {
				callees := map[string]*wamptest.Client{}
				connect := func(replica int, instance string, valid time.Duration) {
					callees[instance] = s.logIn(replica, instance, valid)
					if err := s.register(callees[instance], instance); (err != nil) != (tc.invoke == "single" && instance == "standby") {
						t.Fatalf("REGISTER of %s returned error %v, want an error only for the standby with policy single", instance, err)
					}
				}
				older, younger := "active", "standby"
				if tc.invoke == "last" {
					older, younger = younger, older
				}
				// The instances reconnect in the reverse order, which would change the active callee without returnWithin.
				comeBack := func(replica int) {
					callees[older].End()
					callees[younger].End()
					connect(replica, younger, time.Hour)
					time.Sleep(500 * time.Millisecond)
					connect(replica, older, time.Hour)
				}
				connect(0, older, 4*time.Second)
				connect(1, younger, 4*time.Second)
				stop := s.startLoad(tc.keys, 2)
				comeBack(0)
				for replica := range 2 {
					exited := s.c.Drain(replica)
					comeBack(1 - replica)
					<-exited
					s.c.Start(replica)
				}
				if stop(); tc.keys == 0 {
					s.expectCalledInOrder("active")
				}
				if tc.invoke == "first" {
					s.expectActiveChanges(2, "active Registered")
				}
			})
		})
	}
}

func TestStandbyTakesOverIfOnlyAnotherPrincipalReconnectsUnderTheActiveInstancesName(t *testing.T) {
	withStandbys(t, "first", "failover: {returnWithin: 12s}", tokenIssuerYAML(), func(t *testing.T, s *standbyService) {
		active := s.logIn(0, "a", 2*time.Second)
		if err := s.register(active, "a"); err != nil {
			t.Fatal(err)
		}
		standby := s.start(1, "b")
		active.End()
		if got, err := standby.Call("wamp.registration.count_callees", s.registrationID(standby)); err != nil || wholeNumber(got.Args[0]) != 1 {
			t.Errorf("count_callees returned %v, %v, want 1", got, err)
		}
		s.start(2, "a") // This session has the same instance name, but belongs to another principal.
		if took := s.expectAnswer(2, "b"); took.Round(time.Second) != 12*time.Second {
			t.Errorf("the standby answered after %v, want 12 s", took)
		}
		s.expectActiveChanges(2, "a Registered", "b NotReturned")
	})
}

func TestStandbyTakesOverAtOnceAfterACrash(t *testing.T) {
	withStandbys(t, "first", "failover: {returnWithin: 1m, exclusive: false}", "", func(t *testing.T, s *standbyService) {
		active := s.start(0, "a")
		s.start(1, "b")
		active.Kill()
		s.start(0, "a")
		took := s.expectAnswer(2, "b")
		s.c.Kill(1)
		if took += s.expectAnswer(2, "a"); took > 100*time.Millisecond {
			t.Errorf("two take-overs took %v, want at most 100 ms", took)
		}
		s.expectActiveChanges(2, "a Registered", "b CalleeLeft", "a RouterLost")
	})
}

func TestOtherPrincipalGetsNoFailbackByUsingTheNameOfAPreferredInstanceThatIsDown(t *testing.T) {
	withStandbys(t, "first", "failover: {prefer: [a, b], failbackAfter: 1s}", tokenIssuerYAML(), func(t *testing.T, s *standbyService) {
		register := func(c *wamptest.Client, answer string) *wamptest.Client {
			if err := s.register(c, answer); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Second)
			return c
		}
		a := register(s.logIn(0, "a", time.Hour), "a")
		register(s.logIn(1, "b", time.Hour), "b")
		register(s.join(2, "a"), "anonymous")
		a.Kill()
		time.Sleep(3 * time.Second)
		s.expectAnswer(2, "b")
		register(s.logIn(0, "a", time.Hour), "a")
		s.expectAnswer(2, "a")
	})
}

// An instance that uses another principal's preferred name ranks like any unlisted instance, so invoke last applies to it.
func TestInstanceIsNotPreferredIfItsPreferredNameIsAlreadyUsedByAnotherPrincipal(t *testing.T) {
	withStandbys(t, "last", "failover: {prefer: [a], failbackAfter: 1h}", tokenIssuerYAML(), func(t *testing.T, s *standbyService) {
		s.start(0, "b")
		time.Sleep(time.Second)
		if err := s.register(s.logIn(1, "a", time.Hour), "a"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		s.expectAnswer(2, "b")

		if err := s.register(s.join(2, "a"), "anonymous"); err != nil {
			t.Fatal(err)
		}
		s.expectAnswer(2, "anonymous")
	})
}

func TestTwoSessionsWithOneInstanceNameBothGetCallsThatAreRoutedByKey(t *testing.T) {
	withStandbys(t, "random", "selection: {by: Key}, failover: {}", "", func(t *testing.T, s *standbyService) {
		s.start(0, "a")
		if err := s.register(s.join(1, "a"), "twin"); err != nil {
			t.Fatal(err)
		}
		if s.startLoad(40, 2)(); len(s.order) < 2 {
			t.Errorf("all keys went to %v, want both sessions", s.order)
		}
	})
}

func TestSessionDetailsShowOnlyAValidInstanceName(t *testing.T) {
	withStandbys(t, "first", "", "", func(t *testing.T, s *standbyService) {
		for claimed, want := range map[string]any{"billing-0": "billing-0", "a@b": nil, "a\nb": nil, strings.Repeat("a", 254): nil} {
			got, err := s.c.Join(1).Call("wamp.session.get", s.join(0, claimed).ID)
			if err != nil || got.Args[0].(map[string]any)["instance"] != want {
				t.Errorf("with the claimed instance %q, wamp.session.get returned %v, %v, want instance %v", claimed, got, err, want)
			}
		}
	})
}

func TestSessionsWithTheSameTokenExpiryEndAtDifferentTimes(t *testing.T) {
	withStandbys(t, "first", "", tokenIssuerYAML(), func(t *testing.T, s *standbyService) {
		const callees = 16
		expires, ended := time.Now().Add(15*time.Second), make(chan time.Time, callees)
		for range callees {
			callee := s.logIn(0, "", time.Until(expires))
			if err := s.register(callee, ""); err != nil {
				t.Fatal(err)
			}
			go func() {
				callee.End()
				ended <- time.Now()
			}()
		}
		first, last := <-ended, time.Time{}
		for range callees - 1 {
			last = <-ended
		}
		if last.Sub(first) < 300*time.Millisecond || last.After(expires) {
			t.Errorf("sessions ended between %v and %v before their tokens expired, want a spread of at least 300 ms and none late", expires.Sub(first), expires.Sub(last))
		}
	})
}

func TestInstanceNameInTheWebSocketURLIsUsedOnlyIfItIsValid(t *testing.T) {
	withStandbys(t, "first", "", "", func(t *testing.T, s *standbyService) {
		host := s.c.ClientHost("10.0.2.1")
		for claimed, want := range map[string]string{
			"a%2Db&x=1": "a-b", "a;5%": "a;5%", "a@b": "", "a%0Ab": "", "%ff": "", strings.Repeat("a", 254): "",
		} {
			conn := s.c.DialFrom(host, "ws://"+s.c.Address(0)+"/ws?instance="+claimed, wamp.JSON)
			c, err := wamptest.Enter(t, conn, wamptest.Hello(routertest.Realm, wamp.JSON), nil)
			if err != nil {
				t.Fatal(err)
			}
			details, err := c.Call("wamp.session.get", c.ID)
			if err != nil {
				t.Fatal(err)
			}
			if got, _ := details.Args[0].(map[string]any)["instance"].(string); got != want {
				t.Errorf("with the claimed instance %q: instance = %s, want %q", claimed, got, want)
			}
		}
	})
}
