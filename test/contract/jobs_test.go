package contract

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// In a switchover, an instance keeps its lease until both of its jobs have returned. The standby's jobs start afterwards, in
// a higher term.
func switchover(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.startActive("one", "steady,slow")
	two := f.service("two", "JOBS=steady,slow")
	l := load{caller: f.caller()}
	l.awaitProgress()
	f.switchover("billing", "two")
	next := two.first("job_started", "")
	for _, job := range []string{"steady", "slow"} {
		ended := one.all("job_ended", job)
		if len(ended) != 1 || ended[0].Lost || ended[0].Term >= next.Term {
			t.Errorf("when the standby began in term %d, job %s had ended as %+v, want one graceful end in an earlier term", next.Term, job, ended)
		}
	}
	l.awaitProgress()
	l.verify(one, two)
	if got := l.caller.probe(charge); got != (receipt{"two", next.Term}) {
		t.Errorf("the call was answered by %+v, want instance two in term %d", got, next.Term)
	}
}

// At SIGTERM an instance finishes its job and its calls. Neither it nor its standby waits for the five-minute lease to expire.
func sigterm(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.startActive("one", "slow")
	standby := f.service("standby", "JOBS=slow")
	began := time.Now()
	standby.stop()
	if took := time.Since(began); testrun.AtLeast(testrun.Long) && took > 30*time.Second {
		t.Errorf("the standby took %v to stop, want at most 30s: it must not wait for its pending lease request", took)
	}
	two := f.service("two", "JOBS=steady")
	caller := f.caller()
	caller.begin(callOf("open", charge, "open", 2500))
	one.first("executed", "open")

	one.signal(syscall.SIGTERM)
	two.first("job_started", "")
	if ended := one.all("job_ended", "slow"); len(ended) != 1 || ended[0].Lost {
		t.Errorf("when the standby began, the job had ended as %+v, want one graceful end", ended)
	}
	if got := caller.receipt("open"); got.Instance != "one" {
		t.Errorf("%s answered the open call, want instance one", got.Instance)
	}
	if code := one.exitCode(); code != 0 {
		t.Errorf("exit code after SIGTERM = %d, want 0", code)
	}
	if got := caller.probe(charge); got.Instance != "two" {
		t.Errorf("the call was answered by %s, want instance two", got.Instance)
	}
	caller.stop()

	must.Succeed(t, f.routers[0].Kill())
	two.first("job_ended", "")
	// An instance must also stop cleanly while it is disconnected.
	two.stop()
}

// Two services in one process have their own leases and terms.
func twoServices(t *testing.T, f *fixture) {
	f.start(setup{})
	one := f.startActive("one", "steady", "MAIL=1")
	one.first("job_started", "mail")
	two := f.service("two", "JOBS=steady", "MAIL=1")
	caller := f.caller()
	f.switchover("mail", "two")
	two.first("job_started", "mail")
	f.switchover("mail", "one")

	for uri, job := range map[string]event{charge: one.first("job_started", "steady"), send: one.nth(2, "job_started", "mail")} {
		if got := caller.probe(uri); got != (receipt{"one", job.Term}) {
			t.Errorf("%s was answered by %+v, want instance one in its job's term %d", uri, got, job.Term)
		}
	}
	if ended := one.all("job_ended", "steady"); len(ended) > 0 {
		t.Errorf("the switchovers of mail ended the job of billing: %+v", ended)
	}
}

// A job that fails is logged and retried, and calls go on. It moves to a standby when there is one.
func failingJob(t *testing.T, f *fixture) {
	one := restartedJob(t, f, "failing")
	if log := one.log(); !strings.Contains(log, "database is down") || strings.Contains(log, "not connected") {
		t.Error("the log should name the job's error, and not blame the router")
	}
	f.startActive("two", "steady")
}

func returningJob(t *testing.T, f *fixture) { restartedJob(t, f, "returning") }

// restartedJob checks that a job which ends at once is started again at a modest rate, and that no call fails.
func restartedJob(t *testing.T, f *fixture, job string) *process {
	t.Helper()
	f.start(setup{})
	l := load{caller: f.caller()}
	began := time.Now()
	one := f.startActive("one", job)
	l.until("three runs of the job", func() bool { return len(one.all("job_started", job)) >= 3 })
	l.verify(one)
	starts := len(one.all("job_started", job))
	if took := time.Since(began); starts > 1+int(took/(100*time.Millisecond)) {
		t.Errorf("the job was started %d times in %v, want at most one start per 100ms", starts, took)
	}
	return one
}

// A job runs even if its program's first procedure belongs to no WampService. It also runs in a second instance, whose
// registration of that procedure is refused.
func unlistedProcedure(t *testing.T, f *fixture) {
	f.start(setup{})
	f.startActive("one", "steady", "UNLISTED=1")
	two := f.launch("service", "two", "JOBS=steady", "UNLISTED=1")
	testwait.Poll(t, patience, pollInterval, "the refusal", func() bool { return strings.Contains(two.log(), "procedure_already_exists") })
	peer := f.peer(0)
	// Retry the switchover, because instance two may still be registering its other procedures.
	testwait.Poll(t, patience, pollInterval, "a switchover", func() bool {
		_, err := peer.Call(t.Context(), "wamp.registration.switchover", client.Kwargs{"service": "billing", "to": "two"})
		return err == nil
	})
	two.first("job_started", "")
}

// A job that no declaration can elect logs a manifest, even in an instance whose registration is refused. That manifest makes
// the job run, and fail over, without a restart.
func undeclaredJob(t *testing.T, f *fixture) {
	const printedManifest = `(?s)apiVersion: .*\n  - \{[^\n]*\}\n`
	f.start(setup{})
	one := f.service("one", "POOL=1", "JOBS=steady")
	manifest := one.awaitLog(printedManifest)
	two := f.launch("service", "two", "POOL=1", "JOBS=steady")
	if other := two.awaitLog(printedManifest); other != manifest {
		t.Errorf("the instances logged %q and %q, want the same manifest", manifest, other)
	}

	declared, err := os.ReadFile(filepath.Join(f.dir, "documents.yaml"))
	must.Succeed(t, err)
	f.write("documents.yaml", string(declared)+"---\n"+strings.Replace(manifest, "my-cluster", "contract", 1))
	one.first("job_started", "")
	two.first("ready", "")
	one.stop()
	two.first("job_started", "")
}

const ledgerAndSearch = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: ledger}
spec: {clusterRef: {name: contract}, realm: realm1, invoke: single, procedures: [{uri: com.ledger., match: prefix}], failover: {leaseDuration: 5m}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: search}
spec: {clusterRef: {name: contract}, realm: realm1, invoke: roundrobin, procedures: [{uri: com.search., match: prefix}]}
`

// If an instance cannot register its first procedure, it does not run the job under the lease of its second procedure, which belongs to
// a pool.
func refusedProcedure(t *testing.T, f *fixture) {
	f.start(setup{documents: ledgerAndSearch})
	one := f.startActive("one", "steady", "LEDGER=1")
	two := f.launch("service", "two", "JOBS=steady", "LEDGER=1")
	caller := f.caller()
	testwait.Poll(t, patience, pollInterval, "the second instance to serve the pool", func() bool { return caller.probe("com.search.find").Instance == "two" })
	two.awaitLog(`no job runs until .*com\.ledger\.`)
	// Give the instance time to request the wrong lease.
	time.Sleep(2 * time.Second)
	if len(two.all("job_started", "")) > 0 {
		t.Error("the job runs in both instances")
	}
	one.stop()
	two.first("job_started", "")
}
