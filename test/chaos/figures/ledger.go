package figures

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// ledger is a WampService with default settings whose instances write to a fenced database (chaos/ledger). Each
// instance has a host of its own, and the callers share one. All of them connect through HAProxy on a further host.
type ledger struct {
	*cluster
	ledgerLoad
	bench     *Bench
	dir       string
	renamings int
	instances map[string]*testproc.Process
	proxy     *testproc.Process
	processes []*testproc.Process
	admin     *client.Client
	stop      context.CancelFunc

	historyMu sync.Mutex
	writes    []ledgerWrite
	paused    map[string]*pauseSpan // the latest pause of each instance
}

// ledgerLoad configures the instances of a ledger.
type ledgerLoad struct {
	procedures int
	// If noJob is true, the instances run no background job and take no lease. At SIGTERM they close their session
	// without unregistering.
	noJob bool
}

// firstProcedure is the ledger's first procedure. It has the URI that the example callers use.
const firstProcedure = "com.example.greet"

func ledgerProcedure(number int) string {
	if number == 0 {
		return firstProcedure
	}
	return fmt.Sprint("com.example.book", number)
}

// languages lists the names of the instances, one for each client language. Instance i runs on host i.
var languages = []string{"python", "javascript", "go"}

// pauseSpan covers a pause of an instance, and the time afterward in which the instance processes the messages queued in its socket.
type pauseSpan struct {
	until time.Time
	// term is the term of the instance's last write before the pause.
	term uint64
	// refusedSteps counts the writes of the instance's job that the database has refused since the pause.
	refusedSteps int
}

// maxLateSteps is how many steps a job may take after a pause, before it has noticed the end of its lease.
const maxLateSteps = 3

// pauseInstance notes that an instance is about to be paused.
func (l *ledger) pauseInstance(name string, lasts time.Duration) {
	l.historyMu.Lock()
	defer l.historyMu.Unlock()
	span := &pauseSpan{until: time.Now().Add(lasts)}
	for _, w := range slices.Backward(l.writes) {
		if w.instance == name {
			span.term = w.term
			break
		}
	}
	l.paused[name] = span
}

// delayedByPause reports whether a write was refused in the term in which its instance was paused. An instance that
// is still active a second after its pause has recovered. historyMu must be held.
func (l *ledger) delayedByPause(w ledgerWrite) bool {
	span := l.paused[w.instance]
	if span == nil || w.term != span.term {
		return false
	}
	if w.accepted {
		if w.at.After(span.until.Add(time.Second)) {
			delete(l.paused, w.instance)
		}
		return false
	}
	if w.kind != "job" {
		return true
	}
	span.refusedSteps++
	return span.refusedSteps <= maxLateSteps
}

// ledgerWrite records one write that the database accepted or refused.
type ledgerWrite struct {
	instance, kind string
	term           uint64
	accepted       bool
	afterPause     bool // the write was refused because its instance was paused; see delayedByPause
	at             time.Time
}

const (
	proxyHost, callersHost = 3, 4
	// The proxy forwards anyRouterPort to any ready router, and firstRouterPort to router 0 while that router is ready.
	anyRouterPort, firstRouterPort = 8080, 8081
)

// ledgerDocuments returns the resources of a ledger whose WampService has the given name.
func ledgerDocuments(service string) []any {
	allowed := openRealm()
	role := &allowed.Spec.Roles[0]
	role.Permissions = append(role.Permissions,
		v1alpha1.Permission{URI: "wamp.registration.", Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionCall}},
		v1alpha1.Permission{URI: switchoverURI, Allow: []v1alpha1.Action{v1alpha1.ActionCall}},
		v1alpha1.Permission{URI: "wamp.service.on_active", Allow: []v1alpha1.Action{v1alpha1.ActionSubscribe}})
	document := func(kind, name string, spec fields) fields {
		return fields{"apiVersion": v1alpha1.GroupVersion.String(), "kind": kind, "metadata": fields{"name": name}, "spec": spec}
	}
	return []any{
		allowed,
		document("WampCluster", "figures", fields{"replicas": 3, "partitionPolicy": "Majority"}),
		document("WampService", service, fields{
			"clusterRef": fields{"name": "figures"}, "realm": realm, "procedures": []fields{{"uri": "com.example.", "match": "prefix"}},
		}),
	}
}

func (b *Bench) ledger(ctx context.Context, load ledgerLoad) (*ledger, error) {
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Hosts: callersHost + 1, Documents: ledgerDocuments("ledger")}))
	if err != nil {
		return nil, err
	}
	l := &ledger{
		cluster: c, bench: b, dir: filepath.Join(b.Dir, fmt.Sprintf("cluster%d", b.labs)), ledgerLoad: load,
		instances: map[string]*testproc.Process{}, paused: map[string]*pauseSpan{},
	}
	if err := l.begin(); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// begin starts the database, the proxy, and three callers that call all procedures in turn.
func (l *ledger) begin() error {
	var ctx context.Context
	ctx, l.stop = context.WithCancel(l.ctx)
	database := exec.Command(pythonProgram(), l.source("test/chaos/ledger/database.py"), filepath.Join(l.dir, "ledger.sock"))
	_, err := l.spawn("database", database, testproc.Options{Read: l.record, Launch: l.Run})
	if err != nil {
		return err
	}
	if err := l.startProxy(); err != nil {
		return err
	}
	for i := range 3 {
		caller, err := l.dialProxy(ctx)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, caller.Close)
		go func() {
			for n := i; ctx.Err() == nil; n += 7 {
				caller.Go(ctx, func(*client.Result, error) {}, ledgerProcedure(n%l.procedures), "world")
				time.Sleep(100 * time.Millisecond)
			}
		}()
	}
	l.admin, err = l.dialProxy(ctx)
	return err
}

func (l *ledger) proxyURL(port int) string {
	return fmt.Sprintf("ws://%s:%d/ws", l.Hosts[proxyHost].IP(), port)
}

// dialProxy connects a client on the host of the callers. It waits until the proxy has a ready router.
func (l *ledger) dialProxy(ctx context.Context) (*client.Client, error) {
	cfg := client.Config{Addresses: []string{l.proxyURL(anyRouterPort)}, Realm: realm, NetDial: l.Hosts[callersHost].Dial, MaxBackoff: time.Second}
	for began := time.Now(); ; {
		c, err := client.Dial(ctx, cfg)
		if err == nil || time.Since(began) > settleTimeout {
			return c, err
		}
		if err := l.pause(100 * time.Millisecond); err != nil {
			return nil, err
		}
	}
}

func pythonProgram() string { return cmp.Or(os.Getenv("PYTHON"), "/usr/bin/python3") }

func (l *ledger) source(path string) string { return filepath.Join(l.bench.Repo, path) }

// spawn starts a process, whose output is added to NAME.log.
func (l *ledger) spawn(name string, cmd *exec.Cmd, o testproc.Options) (*testproc.Process, error) {
	o.Log = filepath.Join(l.dir, name+".log")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	process, err := testproc.Start(cmd, o)
	if err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	l.processes = append(l.processes, process)
	return process, nil
}

// startProxy starts HAProxy, or reloads it. The old process ends its connections a second later.
func (l *ledger) startProxy() (err error) {
	var config strings.Builder
	config.WriteString("global\n  hard-stop-after 1s\n  maxconn 200\ndefaults\n  mode tcp\n  timeout connect 1s\n  timeout client 1h\n  timeout server 1h\n")
	config.WriteString("  option httpchk GET /readyz\n  default-server check port 9090 inter 500ms fall 2 rise 1\n")
	host := l.Hosts[proxyHost]
	for port, others := range map[int]string{anyRouterPort: "", firstRouterPort: "backup"} {
		fmt.Fprintf(&config, "listen wamp%d\n  bind :%d\n  server r0 %s\n", port, port, host.AddressOf(0))
		fmt.Fprintf(&config, "  server r1 %s %s\n  server r2 %s %s\n", host.AddressOf(1), others, host.AddressOf(2), others)
	}
	file := filepath.Join(l.dir, "haproxy.cfg")
	if err := os.WriteFile(file, []byte(config.String()), 0o600); err != nil {
		return err
	}
	next := exec.Command("haproxy", "-db", "-f", file)
	if l.proxy != nil {
		next.Args = append(next.Args, "-sf", fmt.Sprint(l.proxy.Pid))
	}
	l.proxy, err = l.spawn("haproxy", next, testproc.Options{Launch: host.Run})
	return err
}

// program returns the command for a program in one of the languages, with the settings of the examples. Scripts are
// in a folder of the repository, and binaries beside the router.
func (l *ledger) program(language, folder, script, binary string, port int) *exec.Cmd {
	cmd := map[string]*exec.Cmd{
		"python":     exec.Command(pythonProgram(), "-B", l.source(filepath.Join(folder, script+".py"))),
		"javascript": exec.Command("node", l.source(filepath.Join(folder, script+".js"))),
		"go":         exec.Command(filepath.Join(filepath.Dir(l.bench.Router), binary)),
	}[language]
	cmd.Env = append(os.Environ(), "WAMP_REALM="+realm, "WAMP_ADDRESS="+l.proxyURL(port),
		"PYTHONPATH="+l.source("clients/python"), "NODE_PATH="+l.source("test/interop/autobahn/node_modules"))
	return cmd
}

// startInstance starts the instance in one of the languages, which connects to a port of the proxy.
func (l *ledger) startInstance(number, port int) (err error) {
	name := languages[number]
	cmd := l.program(name, "test/chaos/ledger", "service", "ledger", port)
	cmd.Env = append(cmd.Env, "INSTANCE="+name, "LEDGER="+filepath.Join(l.dir, "ledger.sock"), fmt.Sprint("PROCEDURES=", l.procedures))
	if l.noJob {
		cmd.Env = append(cmd.Env, "NO_JOB=1")
	}
	l.instances[name], err = l.spawn(name, cmd, testproc.Options{Launch: l.Hosts[number].Run})
	return err
}

// endInstance sends a signal to an instance, and waits until it has ended.
func (l *ledger) endInstance(name string, signal syscall.Signal) error {
	process := l.instances[name]
	if err := process.Signal(signal); err != nil {
		return err
	}
	if err := process.WaitWithin(settleTimeout); err != nil && signal != syscall.SIGKILL {
		return fmt.Errorf("stopping the instance %s: %w", name, err)
	}
	return nil
}

// startExampleCallers starts the callers of the examples, as they are shipped.
func (l *ledger) startExampleCallers() error {
	for _, language := range languages {
		cmd := l.program(language, filepath.Join("examples", language), "caller", "caller", anyRouterPort)
		if _, err := l.spawn(language+"-caller", cmd, testproc.Options{Launch: l.Hosts[callersHost].Run}); err != nil {
			return err
		}
	}
	return nil
}

// exampleCalls counts the calls that the callers of the examples have printed.
func (l *ledger) exampleCalls() (answered, failed int, err error) {
	for _, language := range languages {
		printed, err := os.ReadFile(filepath.Join(l.dir, language+"-caller.log"))
		if err != nil {
			return 0, 0, err
		}
		answered += strings.Count(string(printed), "booked by ")
		failed += strings.Count(string(printed), "call failed:")
	}
	return answered, failed, nil
}

// startInstances starts all three instances, waits until they have registered, and returns a write of the active
// instance.
func (l *ledger) startInstances(port int) (ledgerWrite, error) {
	for number := range languages {
		if err := l.startInstance(number, port); err != nil {
			return ledgerWrite{}, err
		}
	}
	return l.awaitInstances()
}

// awaitInstances waits until all instances have registered the last procedure, and returns a write of the active one.
func (l *ledger) awaitInstances() (ledgerWrite, error) {
	for registered := 0; registered != len(languages); {
		var id uint64
		result, err := l.admin.Call(l.ctx, "wamp.registration.lookup", ledgerProcedure(l.procedures-1))
		if err == nil && result.Decode(&id) == nil {
			if result, err = l.admin.Call(l.ctx, "wamp.registration.count_callees", id); err == nil {
				_ = result.Decode(&registered)
			}
		}
		if err := l.pause(time.Second); err != nil { // Pause even after the last check, so that the other procedures are registered too.
			return ledgerWrite{}, fmt.Errorf("%d instances have registered: %w", registered, err)
		}
	}
	if l.noJob {
		return l.await("call", time.Now(), 0)
	}
	return l.await("job", time.Now(), 0)
}

func (l *ledger) record(attempts io.Reader) {
	for lines := bufio.NewScanner(attempts); lines.Scan(); {
		w := ledgerWrite{at: time.Now()}
		var answer string
		if _, err := fmt.Sscan(lines.Text(), &w.instance, &w.kind, &w.term, &answer); err != nil {
			continue
		}
		w.accepted = answer == "accepted"
		l.historyMu.Lock()
		w.afterPause = l.delayedByPause(w)
		l.writes = append(l.writes, w)
		l.historyMu.Unlock()
	}
}

// await returns the first accepted write of a kind after since, in a term above the given one.
func (l *ledger) await(kind string, since time.Time, above uint64) (ledgerWrite, error) {
	for time.Since(since) < time.Minute {
		writes := l.history()
		first := sort.Search(len(writes), func(i int) bool { return writes[i].at.After(since) })
		for _, w := range writes[first:] {
			if w.accepted && w.kind == kind && w.term > above {
				return w, nil
			}
		}
		if err := l.pause(20 * time.Millisecond); err != nil {
			return ledgerWrite{}, err
		}
	}
	return ledgerWrite{}, fmt.Errorf("no %s has written to the ledger for a minute", kind)
}

func (l *ledger) history() []ledgerWrite {
	l.historyMu.Lock()
	defer l.historyMu.Unlock()
	return l.writes
}

func (l *ledger) close() {
	l.stop()
	if l.admin != nil {
		l.admin.Close()
	}
	for _, process := range l.processes {
		_ = process.Kill()
	}
	l.cluster.close()
}
