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
	knocked := func(p Peers) Findings { return Findings{Peers: p, JoinTried: true, Tried: true, Contacts: MinContacts} }
	dns := func(p Peers) Findings {
		return Findings{Peers: p, JoinTried: true, Tried: true, Contacts: MinContacts, Err: errors.New("DNS does not answer")}
	}
	for _, c := range []struct {
		name string
		s    Candidate
		why  string // part of the reason to wait; empty if the candidate may serve
	}{
		{"serves if another replica serves", Candidate{Serving: true, Findings: dns(peers(3))}, ""},
		{"serves as the only replica", Candidate{Replica: "demo-0", Findings: knocked(peers(1))}, ""},
		{"waits as the only replica until it has tried to join", Candidate{Replica: "demo-0", Findings: Findings{Peers: peers(1)}}, "looking for the other"},
		{"serves if all three replicas have started", Candidate{Replica: "demo-1", Starting: []string{"demo-0", "demo-2"}, Findings: dns(peers(3))}, ""},
		{"waits if two of three replicas have just met", Candidate{Replica: "demo-1", Starting: []string{"demo-2"}, Findings: knocked(peers(3)), Contacts: 99},
			"2 of 3 have started: waiting 10s for the others (demo-0 is missing)"},
		{"serves if two of three replicas have waited long enough", Candidate{Replica: "demo-1", Starting: []string{"demo-2"}, Findings: knocked(peers(3)), Unchanged: long, Contacts: 99}, ""},
		{"waits as two of three if the Service reaches too few routers", Candidate{
			Replica: "demo-1", Starting: []string{"demo-2"}, Findings: knocked(peers(3)), Unchanged: long, Contacts: 3},
			"10.96.0.7:7946 leads to too few routers"},
		{"waits as one of three replicas", Candidate{Replica: "demo-0", Findings: dns(peers(3)), Unchanged: long, Contacts: 99},
			"1 of 3 have started (demo-1 is missing): more than half are needed; DNS does not answer"},
		{"counts two members with the same replica name once", Candidate{Replica: "demo-0", Starting: []string{"demo-0"}, Findings: knocked(peers(3)), Unchanged: long, Contacts: 99}, "1 of 3"},
		{"serves as half of the replicas with replica 0", Candidate{Replica: "demo-0", Findings: knocked(peers(2)), Unchanged: long, Contacts: 99}, ""},
		{"waits as half of the replicas without replica 0", Candidate{Replica: "demo-1", Findings: knocked(peers(2)), Unchanged: long, Contacts: 99}, "1 of 2"},
		{"waits if its own number implies more replicas than configured", Candidate{Replica: "demo-2", Findings: knocked(peers(1)), Unchanged: long, Contacts: 99}, "1 of 3"},
		{"serves as the named founder", Candidate{Member: "demo-2.a", Replica: "demo-2", Findings: knocked(Peers{Replicas: 5, Founder: "demo-2.a"})}, ""},
		{"waits if its previous process was the named founder", Candidate{Member: "demo-2.b", Replica: "demo-2", Findings: knocked(Peers{Replicas: 5, Founder: "demo-2.a"})}, "1 of 5"},
		{"waits if an incompatible release is running", Candidate{Member: "demo-2.a", Replica: "demo-2",
			Findings: Findings{Peers: Peers{Replicas: 1, Founder: "demo-2.a"}, JoinTried: true, Foreign: true, Err: errors.New("version 3")}}, "version 3"},
		{"serves as two of three if the names have no ordinals", Candidate{Replica: "a-20", Starting: []string{"b-31"}, Findings: knocked(Peers{Replicas: 3}), Unchanged: long}, ""},
		{"waits as the only replica until the Service has led to enough routers", Candidate{Replica: "demo-0", Findings: Findings{Peers: peers(1), JoinTried: true}},
			"looking for others at 10.96.0.7:7946"},
		{"serves as the only replica if the Service leads nowhere for long", Candidate{Replica: "demo-0", Findings: Findings{Peers: peers(1), JoinTried: true}, Running: long}, ""},
		{"waits for the first lookup if there is no Service", Candidate{Findings: Findings{Peers: Peers{Replicas: 1}, JoinTried: true}}, "looking for the other"},
	} {
		ok, why := c.s.MayServe()
		if ok != (c.why == "") || !strings.Contains(why, c.why) {
			t.Errorf("%s: MayServe = %v, %q; want the reason %q", c.name, ok, why, c.why)
		}
	}
}
