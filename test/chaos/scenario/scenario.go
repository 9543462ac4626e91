package scenario

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

// Scenario is one way to break a cluster.
type Scenario struct {
	Name string
	// About says in a few words what happens.
	About string
	// Replicas is the size of the cluster. 0 means Config.Replicas.
	Replicas int
	// Idempotent, Hold and AllSides say how procedures and cluster are declared. Without AllSides, the cluster has the default
	// partition policy, Majority.
	Idempotent, AllSides bool
	Hold                 time.Duration
	// Exclusive declares further procedures with failover, which is exclusive by default.
	Exclusive bool
	// NoFailures requires that no call ends in an error. AnyRotation accepts any order of callees, for scenarios in which replicas can
	// be considered lost at any time.
	NoFailures, AnyRotation bool
	// Paths adds the calls of load.Paths, and gives packets the size that they have on a real network.
	Paths bool
	// Healthy requires that `wamp status` blames neither a router nor a link at the end.
	Healthy bool
	// LinkTimeouts overrides the linkTimeout of some replicas; see lab.Config.
	LinkTimeouts map[int]time.Duration
	// run injects faults until the time for faults has ended.
	run func(ctx context.Context, r *Run) error
}

// Config says how to run scenarios.
type Config struct {
	// Router is the wamp-router program.
	Router string
	// Wamp is the wamp program.
	Wamp string
	// Repo is the root of the repository, which has the callees of Autobahn.
	Repo string
	// Dir is the directory for logs and histories, with a folder for each scenario.
	Dir      string
	Replicas int
	// Duration is how long faults are injected.
	Duration time.Duration
	Seed     uint64
	// Rate is the target number of calls per second. 0 means unlimited.
	Rate int
	// Lanes is the number of roundrobin procedures under load. Each has one caller.
	Lanes    int
	LogLevel string
}

// Run is a cluster under load, and what has been measured of it.
type Run struct {
	cfg       *Config
	scenario  *Scenario
	lab       *lab.Lab
	loadState *load.World
	lanes     *load.Lanes
	standby   *load.Standby
	churn     *load.Churn
	paths     *load.Paths // nil without Scenario.Paths
	faults    faultList
	until     time.Time
	line      Line
	events    []byte
}

// Line holds the results of a scenario, which form one line of the table.
type Line struct {
	Scenario string
	load.Report
	// TakeOver is the longest time from a fault to a standby's first answer. Equal is the longest time from the end of a fault until all
	// replicas held equal lists. Each is zero if it was not measured.
	TakeOver, Equal time.Duration
	// Histories is the number of procedures whose histories were checked, and Operations is their total length. Undecided counts the
	// checks that timed out.
	Histories, Operations, Undecided int
	// Stalled counts the callees that were skipped while a router got no CPU time.
	Stalled int64
	// Seconds is the duration of the load.
	Seconds float64
	// Broken lists the violated guarantees. Failed is the error that kept the scenario from finishing.
	Broken []string
	Failed error
	// Dir holds the logs.
	Dir string
}
