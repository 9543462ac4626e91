package clientcmd

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRebalanceRounds(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, c := range map[string]struct {
		rate     int
		arrive   func(n int, from string) string // returns "" for a client that does not reconnect
		want     string
		maxMoves int
	}{
		"clients reconnect to random routers at a low rate": {1, func(int, string) string { return string("abc"[random.IntN(3)]) }, "<nil>", 600},
		"a load balancer spreads the clients":               {20, func(n int, _ string) string { return string("abc"[n%3]) }, "<nil>", 300},
		"clients return to the same router":                 {20, func(_ int, from string) string { return from }, "could not be moved", 20 * maxRoundsWithoutProgress},
		"clients do not reconnect":                          {20, func(int, string) string { return "" }, "did not connect again", 20},
	} {
		synctest.Test(t, func(t *testing.T) {
			sessions, moves, began := map[string]int{"a": 0, "b": 119, "c": 181}, 0, time.Now()
			err := rebalance(t.Context(), c.rate, func(limit int) (distribution, error) {
				s := distribution{Sessions: maps.Clone(sessions)}
				for _, from := range []string{"c", "b"} {
					for range min(s.Sessions[from]-100, limit-s.AskedToMove) {
						s.AskedToMove, moves = s.AskedToMove+1, moves+1
						sessions[from]--
						if to := c.arrive(moves, from); to != "" {
							sessions[to]++
						}
					}
				}
				return s, nil
			}, func(distribution) error { return nil })
			if !strings.Contains(fmt.Sprint(err), c.want) || err == nil && sessions["a"] < 90 {
				t.Errorf("%s: ended at %v with %v, want %s", name, sessions, err, c.want)
			}
			if moves > min(c.maxMoves, c.rate*int(time.Since(began).Seconds())) {
				t.Errorf("%s: %d moves in %v, want at most %d in total and %d a second", name, moves, time.Since(began), c.maxMoves, c.rate)
			}
		})
	}
}

func TestRebalanceReportsOneClientInTheSingular(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stuck := distribution{Sessions: map[string]int{"a": 0, "b": 1}}
		for stuck.excess() == 0 && stuck.total() < 100 {
			stuck.Sessions["b"]++
		}
		err := rebalance(t.Context(), 1, func(int) (distribution, error) { return stuck, nil }, func(distribution) error { return nil })
		if !strings.HasPrefix(fmt.Sprint(err), "1 client could not be moved") {
			t.Errorf("rebalance = %v, want the error \"1 client could not be moved\"", err)
		}
	})
}
