package founding

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestMayServe(t *testing.T) {
	const long = time.Hour
	peers := func(replicas int) Peers {
		return Peers{Replicas: replicas, NamePrefix: "demo-", Join: []string{"10.96.0.7:7946"}}
	}
	knocked := func(p Peers) Findings { return Findings{Peers: p, JoinTried: true} }
	dns := func(p Peers) Findings {
		return Findings{Peers: p, JoinTried: true, Tried: true, Names: 1, Err: errors.New("DNS does not answer")}
	}
	for _, c := range []struct {
		name string
		s    Candidate
		why  string // part of the reason to wait; empty if the candidate may serve
	}{
		{"one serves", Candidate{Serving: true, Findings: dns(peers(3))}, ""},
		{"one of one", Candidate{Replica: "demo-0", Findings: knocked(peers(1))}, ""},
		{"one of one, before it has looked", Candidate{Replica: "demo-0", Findings: Findings{Peers: peers(1)}}, "looking for the other"},
		{"all of three", Candidate{Replica: "demo-1", Starting: []string{"demo-0", "demo-2"}, Findings: dns(peers(3))}, ""},
		{"two of three, just met", Candidate{Replica: "demo-1", Starting: []string{"demo-2"}, Findings: knocked(peers(3)), Contacts: 99},
			"2 of 3 have started: waiting 10s for the others (demo-0 is missing)"},
		{"two of three", Candidate{Replica: "demo-1", Starting: []string{"demo-2"}, Findings: knocked(peers(3)), Unchanged: long, Contacts: 99}, ""},
		{"two of three, and the Service leads nowhere", Candidate{
			Replica: "demo-1", Starting: []string{"demo-2"}, Findings: knocked(peers(3)), Unchanged: long, Contacts: 3},
			"10.96.0.7:7946 leads to too few routers"},
		{"one of three", Candidate{Replica: "demo-0", Findings: dns(peers(3)), Unchanged: long, Contacts: 99},
			"1 of 3 have started (demo-1 is missing): more than half are needed; DNS does not answer"},
		{"the same replica twice", Candidate{Replica: "demo-0", Starting: []string{"demo-0"}, Findings: knocked(peers(3)), Unchanged: long, Contacts: 99}, "1 of 3"},
		{"half with number 0", Candidate{Replica: "demo-0", Findings: knocked(peers(2)), Unchanged: long, Contacts: 99}, ""},
		{"half without", Candidate{Replica: "demo-1", Findings: knocked(peers(2)), Unchanged: long, Contacts: 99}, "1 of 2"},
		{"a number beyond those expected", Candidate{Replica: "demo-2", Findings: knocked(peers(1)), Unchanged: long, Contacts: 99}, "1 of 3"},
		{"the founder", Candidate{Member: "demo-2.a", Replica: "demo-2", Findings: knocked(Peers{Replicas: 5, Founder: "demo-2.a"})}, ""},
		{"an earlier run was the founder", Candidate{Member: "demo-2.b", Replica: "demo-2", Findings: knocked(Peers{Replicas: 5, Founder: "demo-2.a"})}, "1 of 5"},
		{"another release is there", Candidate{Member: "demo-2.a", Replica: "demo-2",
			Findings: Findings{Peers: Peers{Replicas: 1, Founder: "demo-2.a"}, JoinTried: true, Foreign: true, Err: errors.New("version 3")}}, "version 3"},
		{"names without numbers", Candidate{Replica: "a-20", Starting: []string{"b-31"}, Findings: knocked(Peers{Replicas: 3}), Unchanged: long}, ""},

		{"nothing is expected, all are reached", Candidate{Findings: Findings{JoinTried: true, Tried: true, Names: 1}}, ""},
		{"nothing is expected, before the first try", Candidate{Findings: Findings{JoinTried: true, Names: 1}}, "looking for the other"},
		{"nothing is expected, no answer", Candidate{Findings: dns(Peers{}), Running: JoinWait}, "DNS does not answer"},
		{"nothing is expected, no answer for long", Candidate{Findings: dns(Peers{}), Running: JoinWait + 1}, ""},
		{"one of three names", Candidate{Findings: Findings{Tried: true, Names: 3, Missing: 2}, Running: StaticWait}, "not reachable"},
		{"one of three names for long", Candidate{Findings: Findings{Tried: true, Names: 3, Missing: 2}, Running: StaticWait + 1}, ""},
		{"two of three names", Candidate{Starting: []string{"b"}, Findings: Findings{Tried: true, Names: 3, Missing: 1}, Running: JoinWait + 1}, ""},
	} {
		ok, why := c.s.MayServe()
		if ok != (c.why == "") || !strings.Contains(why, c.why) {
			t.Errorf("%s: may serve %v, waits for %q, want %q", c.name, ok, why, c.why)
		}
	}
}
