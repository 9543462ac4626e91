package scenario

import (
	"time"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// All returns the scenarios in the order in which they run.
func All() []*Scenario {
	named := expectation{named: true}
	survived := expectation{named: true, recovers: true}
	return []*Scenario{
		{Name: "calm", About: "nothing breaks", NoFailures: true, Healthy: true, run: noFaults},
		{Name: "kill", About: "kill -9 of the replica with the active callee, and a restart", run: kill},
		{Name: "idempotent", About: "kill -9 of the replica with the active callee, with idempotent: true and hold: 5s", Idempotent: true, Hold: 5 * time.Second, NoFailures: true, run: kill},
		{Name: "rolling", About: "SIGTERM and restart of one replica after the other, hold: 5s", Hold: 5 * time.Second, NoFailures: true, Healthy: true, run: rolling},
		{Name: "stop", About: "SIGSTOP for 1, 3 and 10 seconds", run: stop},
		{Name: "all-sides-kill", About: "kill, with AllSides", AllSides: true, run: kill},
		{Name: "all-sides-stop", About: "stop, with AllSides", AllSides: true, run: stop},
		{Name: "all-sides-flapping", About: "flapping, with AllSides", AllSides: true, run: flapping},
		{Name: "split-2-1", About: "3 replicas split 2|1 with AllSides, and heal", Replicas: 3, AllSides: true, run: split(2)},
		{Name: "split-3-2", About: "5 replicas split 3|2 with AllSides, and heal", Replicas: 5, AllSides: true, run: split(3)},
		{Name: "majority", About: "3 replicas split 2|1, and only the larger side serves", Replicas: 3, run: majority},
		{Name: "exclusive", About: "the replica of an exclusive callee is cut off, stopped and killed", Replicas: 3, Exclusive: true, run: exclusive},
		{Name: "one-way", About: "what one replica sends to another is lost", run: oneWay},
		{Name: "flapping", About: "a replica is cut off for 2 s, every 4 s", run: flapping},
		{Name: "delay", About: "100 ms from each replica to each other", run: always(lab.Rule{Delay: 100 * time.Millisecond})},
		{Name: "loss", About: "5 % of the packets are lost", run: always(lab.Rule{Loss: 0.05})},
		{Name: "disorder", About: "packets come late, twice and out of order", run: always(lab.Rule{Jitter: 5 * time.Millisecond, Reorder: true, Duplicate: 0.05})},
		{Name: "long-call", About: "nothing breaks, and a call takes 20 s", Paths: true, NoFailures: true, Healthy: true, run: longCall},
		{
			Name: "no-calls", About: "a link's connection for calls stops in one direction, then in both", Paths: true,
			run: networkScenario(survived, dropConnection(callsConnection, oneDirection), dropConnection(callsConnection, bothDirections)),
		},
		{
			Name: "no-control", About: "a link's control connection stops in one direction, then in both", Paths: true,
			run: networkScenario(survived, dropConnection(controlConnection, oneDirection), dropConnection(controlConnection, bothDirections)),
		},
		{Name: "mtu", About: "large packets between two replicas are lost", Replicas: 3, Paths: true, run: networkScenario(survived, onPath(lab.Rule{MaxSize: wrongMTU}))},
		{Name: "mtu-node", About: "all large packets of one replica are lost", Paths: true, run: networkScenario(named, onAllPaths(lab.Rule{MaxSize: wrongMTU}))},
		{Name: "resets", About: "a link is reset every 3 s", Paths: true, run: networkScenario(named, resets)},
		{Name: "crashes", About: "a replica is killed and restarted again and again", Paths: true, run: networkScenario(named, crashes)},
		{Name: "outages", About: "a replica is cut off for 1.5 s, every 4 s", Paths: true, run: networkScenario(named, outages)},
		{
			Name: "bridged", About: "a replica is cut off for 1.5 s, every 4 s, with linkTimeout: 4s", Replicas: 3, Paths: true, NoFailures: true,
			LinkTimeouts: map[int]time.Duration{0: 4 * time.Second, 1: 4 * time.Second, 2: 4 * time.Second}, run: networkScenario(expectation{}, outages),
		},
		{
			Name: "timeouts", About: "exclusive, with another linkTimeout at each replica", Replicas: 3, Exclusive: true,
			LinkTimeouts: map[int]time.Duration{0: 5 * time.Second, 2: 2 * time.Second}, run: exclusive,
		},
		{
			Name: "distant", About: "a round trip to one replica takes 0.8 s", Replicas: 3, Paths: true,
			run: networkScenario(named, onAllPaths(lab.Rule{Delay: 400 * time.Millisecond})),
		},
		{Name: "narrow", About: "calls of 1 MB fill a link of 2 Mbit/s", Paths: true, NoFailures: true, run: networkScenario(named, narrow)},
		{Name: "combined", About: "a replica is killed, stopped or cut off during a fault of the network", Paths: true, run: combined},
	}
}
