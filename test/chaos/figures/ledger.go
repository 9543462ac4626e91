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
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// ledger is a WampService with default settings whose instances write to a fenced database (chaos/ledger).
// Each instance has a host of its own. They connect through HAProxy on a further host. Each router has a caller.
type ledger struct {
	*cluster
	bench      *Bench
	dir        string
	procedures int
	instances  map[string]*exec.Cmd
	proxy      *exec.Cmd
	processes  []*exec.Cmd
	admin      *client.Client
	stop       context.CancelFunc

	historyMu sync.Mutex
	writes    []ledgerWrite
	paused    map[string]pauseSpan // the latest pause of each instance
}

// languages are the names of the instances. The index is the number of the host.
var languages = []string{"python", "javascript", "go"}

type pauseSpan struct{ from, until time.Time }

// ledgerWrite is an attempt to write, in the order in which the database got it.
type ledgerWrite struct {
	instance, kind string
	term           uint64
	accepted       bool
	afterPause     bool // the instance was paused until a moment ago
	at             time.Time
}

const (
	proxyHost = 3
	// The proxy's port 8080 leads to any ready router, and firstRouterPort to router 0 for as long as that is ready.
	anyRouterPort, firstRouterPort = 8080, 8081
)

func (b *Bench) ledger(ctx context.Context, procedures int) (*ledger, error) {
	allowed := openRealm()
	role := &allowed.Spec.Roles[0]
	role.Permissions = append(role.Permissions,
		v1alpha1.Permission{URI: "wamp.registration.", Match: v1alpha1.PatternPrefix, Allow: []v1alpha1.Action{v1alpha1.ActionCall}},
		v1alpha1.Permission{URI: switchoverURI, Allow: []v1alpha1.Action{v1alpha1.ActionCall}},
		v1alpha1.Permission{URI: "wamp.service.on_active", Allow: []v1alpha1.Action{v1alpha1.ActionSubscribe}})
	document := func(kind, name string, spec fields) fields {
		return fields{"apiVersion": v1alpha1.GroupVersion.String(), "kind": kind, "metadata": fields{"name": name}, "spec": spec}
	}
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Hosts: proxyHost + 1, Documents: []any{
		allowed,
		document("WampCluster", "figures", fields{"replicas": 3, "partitionPolicy": "Majority"}),
		document("WampService", "ledger", fields{
			"clusterRef": fields{"name": "figures"}, "realm": realm, "procedures": []fields{{"uri": "com.ledger.", "match": "prefix"}},
		}),
	}}))
	if err != nil {
		return nil, err
	}
	l := &ledger{
		cluster: c, bench: b, dir: filepath.Join(b.Dir, fmt.Sprintf("cluster%d", b.labs)), procedures: procedures,
		instances: map[string]*exec.Cmd{}, paused: map[string]pauseSpan{},
	}
	if err := l.begin(); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

// begin starts the database, the proxy, and a caller at each router.
func (l *ledger) begin() error {
	var ctx context.Context
	ctx, l.stop = context.WithCancel(l.ctx)
	database := exec.Command(pythonProgram(), l.source("test/chaos/ledger/database.py"), filepath.Join(l.dir, "ledger.sock"))
	attempts, err := database.StdoutPipe()
	if err != nil {
		return err
	}
	if err := l.spawn("database", database, l.Run); err != nil {
		return err
	}
	go l.record(attempts)
	if err := l.startProxy(); err != nil {
		return err
	}
	var addresses []string
	for i := range l.Replicas {
		addresses = append(addresses, "tcp://"+l.Replicas[i].Address)
		caller, err := l.join(i, nil)
		if err != nil {
			return err
		}
		go func() {
			for n := i; ctx.Err() == nil; n += 7 {
				caller.Go(ctx, func(*client.Result, error) {}, fmt.Sprint("com.ledger.p", n%l.procedures))
				time.Sleep(100 * time.Millisecond)
			}
		}()
	}
	l.admin, err = client.Dial(ctx, client.Config{Addresses: addresses, Realm: realm, NetDial: l.Dial, MaxBackoff: time.Second})
	return err
}

func pythonProgram() string { return cmp.Or(os.Getenv("PYTHON"), "/usr/bin/python3") }

func (l *ledger) source(path string) string { return filepath.Join(l.bench.Repo, path) }

// spawn starts a process, whose output is added to NAME.log.
func (l *ledger) spawn(name string, cmd *exec.Cmd, run func(*exec.Cmd) error) error {
	log, err := os.OpenFile(filepath.Join(l.dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	if cmd.Stdout == nil {
		cmd.Stdout = log
	}
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := run(cmd); err != nil {
		return fmt.Errorf("starting %s: %w", name, err)
	}
	l.processes = append(l.processes, cmd)
	return nil
}

// startProxy starts HAProxy, or reloads it. The old process ends its connections a second later.
func (l *ledger) startProxy() error {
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
		next.Args = append(next.Args, "-sf", fmt.Sprint(l.proxy.Process.Pid))
	}
	l.proxy = next
	return l.spawn("haproxy", next, host.Run)
}

// startInstance starts the instance in one of the languages, which connects to a port of the proxy.
func (l *ledger) startInstance(number, port int) error {
	name := languages[number]
	cmd := map[string]*exec.Cmd{
		"python":     exec.Command(pythonProgram(), "-B", l.source("test/chaos/ledger/service.py")),
		"javascript": exec.Command("node", l.source("test/chaos/ledger/service.js")),
		"go":         exec.Command(filepath.Join(filepath.Dir(l.bench.Router), "ledger")),
	}[name]
	cmd.Env = append(os.Environ(),
		"INSTANCE="+name, "WAMP_REALM="+realm, fmt.Sprintf("WAMP_ADDRESS=ws://%s:%d/ws", l.Hosts[proxyHost].IP(), port),
		"LEDGER="+filepath.Join(l.dir, "ledger.sock"), fmt.Sprint("PROCEDURES=", l.procedures),
		"PYTHONPATH="+l.source("examples/python"), "NODE_PATH="+l.source("test/interop/autobahn/node_modules"))
	l.instances[name] = cmd
	return l.spawn(name, cmd, l.Hosts[number].Run)
}

// startInstances starts all three, waits until they have registered, and returns the active one.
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
		result, err := l.admin.Call(l.ctx, "wamp.registration.lookup", fmt.Sprint("com.ledger.p", l.procedures-1))
		if err == nil && result.Decode(&id) == nil {
			if result, err = l.admin.Call(l.ctx, "wamp.registration.count_callees", id); err == nil {
				_ = result.Decode(&registered)
			}
		}
		if err := l.pause(time.Second); err != nil { // also for the other procedures
			return ledgerWrite{}, fmt.Errorf("%d instances have registered: %w", registered, err)
		}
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
		span := l.paused[w.instance]
		w.afterPause = w.at.After(span.from) && w.at.Before(span.until.Add(time.Second))
		l.writes = append(l.writes, w)
		l.historyMu.Unlock()
	}
}

// await returns the first accepted write of a kind after since, in a term above the given one.
func (l *ledger) await(kind string, since time.Time, above uint64) (ledgerWrite, error) {
	for time.Since(since) < time.Minute {
		for _, w := range l.history() {
			if w.accepted && w.kind == kind && w.term > above && w.at.After(since) {
				return w, nil
			}
		}
		if err := l.pause(100 * time.Millisecond); err != nil {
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
	for _, cmd := range l.processes {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	l.cluster.close()
}
