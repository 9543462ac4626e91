package events_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func same(a, b any) bool {
	x, ok := a.([]any)
	y, ok2 := b.([]any)
	return ok && ok2 && slices.Equal(x, y)
}

func TestSessionsAreTheSameEverywhere(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		clients := []*wamptest.Client{suite.Join(t, dev, 0), suite.Join(t, dev, 1), suite.Join(t, dev, 2)}
		want := suite.IDs(clients[0].ID, clients[1].ID, clients[2].ID)
		for _, c := range clients {
			suite.Eventually(t, "all sessions known", func() bool { return same(suite.Call(t, c, "wamp.session.list", nil, nil), want) })
			for procedure, x := range map[string]struct {
				filter []any
				count  int64
			}{
				"all": {nil, 3}, "role": {[]any{[]any{"anonymous"}}, 3}, "another": {[]any{[]any{"x"}}, 0}, "none": {[]any{[]any{}}, 0}, "null": {[]any{nil}, 3},
			} {
				if got := suite.Call(t, c, "wamp.session.count", x.filter, nil); got != x.count {
					t.Errorf("%s: wamp.session.count = %v, want %v", procedure, got, x.count)
				}
			}
			for _, other := range clients {
				d := suite.Call(t, c, "wamp.session.get", []any{uint64(other.ID)}, nil).(map[string]any)
				transport := d["transport"].(map[string]any)
				if d["session"] != int64(other.ID) || d["authid"] != other.Welcome["authid"] || d["authrole"] != "anonymous" || d["authmethod"] != "anonymous" ||
					transport["type"] != "rawsocket" || !strings.HasPrefix(transport["peer"].(string), "tcp:127.0.0.1:") {
					t.Errorf("wamp.session.get = %v, want the anonymous RawSocket session %d from 127.0.0.1", d, other.ID)
				}
			}
		}
		if _, err := clients[0].Call("wamp.session.get", 5); wamptest.URI(err) != wamp.ErrNoSuchSession {
			t.Errorf("wamp.session.get of an unknown session: got error %v, want %v", err, wamp.ErrNoSuchSession)
		}
	})
}

// Each subscriber receives one on_join and one on_leave event for each session.
func TestSessionEvents(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		var joins, leaves []<-chan *wamptest.Message
		for i := range 3 {
			c := suite.Join(t, dev, i)
			suite.Eventually(t, "all replicas know the session", func() bool {
				for j := range 3 {
					if _, err := suite.Join(t, dev, j).Call("wamp.session.get", uint64(c.ID)); err != nil {
						return false
					}
				}
				return true
			})
			joins, leaves = append(joins, c.Listen("wamp.session.on_join", nil)), append(leaves, c.Listen("wamp.session.on_leave", nil))
		}
		for i := range 3 {
			c := suite.Join(t, dev, i)
			authID := c.Welcome["authid"]
			for _, inbox := range joins {
				for {
					d := receive(t, inbox).Args[0].(map[string]any)
					if d["session"] != int64(c.ID) {
						continue // Skip an event about an earlier session.
					}
					if d["authid"] != authID || d["authrole"] != "anonymous" || d["transport"] == nil {
						t.Errorf("on_join details = %v, want authid %v, role anonymous and a transport", d, authID)
					}
					break
				}
			}
			c.Kill()
			for _, inbox := range leaves {
				for {
					args := receive(t, inbox).Args
					if args[0] != int64(c.ID) {
						continue
					}
					if !slices.Equal(args, []any{int64(c.ID), authID, "anonymous"}) {
						t.Errorf("on_leave arguments = %v, want [%d %v anonymous]", args, c.ID, authID)
					}
					break
				}
			}
		}
	})
}

func TestSessionKill(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		killer := suite.Join(t, dev, 0)
		for name, x := range map[string]struct {
			kwargs          map[string]any
			reason, message any
		}{
			"plain":        {nil, wamp.CloseKilled, nil},
			"with reasons": {map[string]any{"reason": "com.example.too.loud", "message": "be quiet"}, "com.example.too.loud", "be quiet"},
		} {
			for i := range 3 {
				victim := suite.Join(t, dev, i)
				suite.Eventually(t, "the victim known", func() bool {
					_, err := killer.CallWith("wamp.session.kill", []any{uint64(victim.ID)}, x.kwargs)
					return err == nil
				})
				end := victim.End()
				if end == nil || end.Type != wamp.Goodbye || end.URI != x.reason || wamptest.Details(end)["message"] != x.message {
					t.Errorf("%s: the session ended with %+v, want GOODBYE with reason %v and message %v", name, end, x.reason, x.message)
				}
			}
		}
		for name, x := range map[string]struct {
			procedure string
			args      []any
			kwargs    map[string]any
			want      string
		}{
			"oneself":                         {"wamp.session.kill", []any{uint64(killer.ID)}, nil, wamp.ErrNoSuchSession},
			"nobody":                          {"wamp.session.kill", []any{7}, nil, wamp.ErrNoSuchSession},
			"session ID that is not a number": {"wamp.session.kill", []any{"x"}, nil, wamp.ErrInvalidArgument},
			"missing":                         {"wamp.session.kill", nil, nil, wamp.ErrInvalidArgument},
			"bad reason":                      {"wamp.session.kill", []any{7}, map[string]any{"reason": "a b"}, wamp.ErrInvalidURI},
			"empty reason":                    {"wamp.session.kill_all", nil, map[string]any{"reason": ""}, wamp.ErrInvalidURI},
			"numeric reason":                  {"wamp.session.kill_by_authid", []any{"x"}, map[string]any{"reason": 1}, wamp.ErrInvalidURI},
			"bad message":                     {"wamp.session.kill_by_authrole", []any{"x"}, map[string]any{"message": 1}, wamp.ErrInvalidArgument},
			"no authid":                       {"wamp.session.kill_by_authid", nil, nil, wamp.ErrInvalidArgument},
			"numeric authrole":                {"wamp.session.kill_by_authrole", []any{1}, nil, wamp.ErrInvalidArgument},
			"filter":                          {"wamp.session.count", []any{"anonymous"}, nil, wamp.ErrInvalidArgument},
			"filter with a numeric role":      {"wamp.session.list", []any{[]any{1}}, nil, wamp.ErrInvalidArgument},
			"unknown":                         {"wamp.session.kiss", nil, nil, wamp.ErrNoSuchProcedure},
		} {
			if _, err := killer.CallWith(x.procedure, x.args, x.kwargs); wamptest.URI(err) != x.want {
				t.Errorf("%s: got error %v, want %s", name, err, x.want)
			}
		}
	})
}

// The meta procedures that kill several sessions never kill their caller.
func TestSessionKillMany(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		killer := suite.Join(t, dev, 0)
		crowd := func() (all []*wamptest.Client) {
			for i := range 3 {
				all = append(all, suite.Join(t, dev, i))
			}
			suite.Eventually(t, "all sessions are known", func() bool { return suite.Call(t, killer, "wamp.session.count", nil, nil) == int64(4) })
			return all
		}
		gone := func(all []*wamptest.Client) {
			t.Helper()
			for _, c := range all {
				if end := c.End(); end == nil || end.URI != "com.example.bye" {
					t.Errorf("the session ended with %+v, want reason com.example.bye", end)
				}
			}
			suite.Eventually(t, "all killed sessions are gone", func() bool { return suite.Call(t, killer, "wamp.session.count", nil, nil) == int64(1) })
		}
		bye := map[string]any{"reason": "com.example.bye"}

		all := crowd()
		for _, c := range all {
			if got := suite.Call(t, killer, "wamp.session.kill_by_authid", []any{c.Welcome["authid"]}, bye); !same(got, suite.IDs(c.ID)) {
				t.Errorf("kill_by_authid = %v, want [%d]", got, c.ID)
			}
		}
		gone(all)
		if got := suite.Call(t, killer, "wamp.session.kill_by_authid", []any{killer.Welcome["authid"]}, bye); !same(got, []any{}) {
			t.Errorf("kill_by_authid with the caller's own authid = %v, want an empty list", got)
		}

		all = crowd()
		if got := suite.Call(t, killer, "wamp.session.kill_by_authrole", []any{"anonymous"}, bye); got != int64(3) {
			t.Errorf("kill_by_authrole = %v, want 3", got)
		}
		gone(all)

		all = crowd()
		if got := suite.Call(t, killer, "wamp.session.kill_all", nil, bye); got != int64(3) {
			t.Errorf("kill_all = %v, want 3", got)
		}
		gone(all)
	})
}

// A subscriber of on_join receives events about later sessions, but none about its own session.
func TestSessionIsNotToldOfItsOwnBeginning(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for range 100 {
			c := suite.Join(t, dev, 0)
			joined := c.Listen("wamp.session.on_join", nil)
			next := suite.Join(t, dev, 1)
			if about := (<-joined).Args[0].(map[string]any)["session"]; about != int64(next.ID) {
				t.Fatalf("%d is told of %v, want %d", c.ID, about, next.ID)
			}
			c.Kill()
			next.Kill()
		}
	})
}
