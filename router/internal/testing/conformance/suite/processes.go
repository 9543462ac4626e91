package suite

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testport"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// childConfig is the environment variable that makes the test binary run as a replica. Its value is the path of the configuration.
const childConfig = "ROUTER_TEST_CHILD"

// serveAsChild runs a replica in this process until SIGTERM.
func serveAsChild(path string) error {
	cfg, err := config.LoadRouter(path)
	if err != nil {
		return err
	}
	r, err := router.Start(router.Config{Configuration: cfg, PeersFile: config.PeersFile(path), Version: "test", Logger: Logger()})
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	return r.Run(ctx)
}

// Process is a replica that runs as a child process, so that a test can send it signals.
type Process struct {
	// Process is the most recently started child process.
	*routerproc.Process
	Address string
	Metrics string
	Path    string // Path is the path of the configuration file.
}

// Start runs the test binary as the replica, until the test ends.
func (r *Process) Start(t testing.TB) {
	t.Helper()
	run, err := routerproc.Start(routerproc.Options{Program: os.Args[0], Configuration: r.Path, Env: []string{childConfig + "=" + r.Path}, Launch: launchSelf})
	if err != nil {
		t.Fatal(err)
	}
	r.Process = run
	t.Cleanup(func() { _ = run.Kill() })
}

// Restart stops the replica with SIGTERM, starts it again, and waits until it is ready and sees the given number of replicas.
func (r *Process) Restart(t *testing.T, replicas int) {
	t.Helper()
	if err := r.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-r.Exited
	r.Start(t)
	Eventually(t, "the replica ready", func() bool { return ReadyWith(r.Metrics, replicas) })
}

// Processes starts n replicas as child processes with a shared cluster key, and waits until all are ready. They serve realm1 and the
// documents.
func Processes(t testing.TB, n int, documents ...string) []Process {
	t.Helper()
	dir := t.TempDir()
	cluster := routerproc.Cluster{Name: wamptest.Cluster(t), Host: "127.0.0.1", Dir: dir, Documents: filepath.Join(dir, "docs.yaml")}
	for i := range n {
		cluster.Replicas = append(cluster.Replicas, fmt.Sprint("replica-", i))
	}
	if err := os.WriteFile(cluster.Documents, []byte(RealmYAML("realm1", Everything)+strings.Join(documents, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	written, err := cluster.Write()
	if err != nil {
		t.Fatal(err)
	}
	replicas := make([]Process, n)
	for i, r := range written {
		replicas[i] = Process{Address: "tcp://" + r.Address, Metrics: "http://" + r.Admin + "/metrics", Path: r.Configuration}
		replicas[i].Start(t)
	}
	for i := range n {
		Eventually(t, "the replicas ready", func() bool { return ReadyWith(replicas[i].Metrics, n) })
	}
	return replicas
}

// FreePorts returns n unused ports, on which a process that is about to start can listen.
func FreePorts(t *testing.T, n int) []int {
	t.Helper()
	ports, err := testport.List(n)
	if err != nil {
		t.Fatal(err)
	}
	return ports
}

// Visitor is a client that reconnects to the next replica whenever its session ends.
type Visitor struct {
	t        *testing.T
	ctx      context.Context
	replicas []Process
	next     int
}

// NewVisitor returns a Visitor that first connects to the replica after next, and stops when ctx ends.
func NewVisitor(t *testing.T, ctx context.Context, replicas []Process, next int) *Visitor {
	return &Visitor{t, ctx, replicas, next}
}

// session tries the replicas in turn until one accepts a session. It returns nil when the Visitor's context has ended.
func (v *Visitor) session() transport.Conn {
	for ; v.ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		v.next++
		conn, err := transport.Dial(v.ctx, v.replicas[v.next%len(v.replicas)].Address, wamp.MessagePack)
		if err != nil {
			continue
		}
		context.AfterFunc(v.ctx, conn.Abort)
		if conn.Send(wamptest.Hello("realm1", wamp.MessagePack)) == nil {
			if m := v.read(conn); m != nil && m.Type == wamp.Welcome {
				return conn
			}
		}
		conn.Abort()
	}
	return nil
}

// read returns the next message, or nil when the session has ended.
func (v *Visitor) read(conn transport.Conn) *wamp.Message {
	frame, err := conn.ReadMessage()
	m := &wamp.Message{}
	if err != nil || wamp.Decode(conn.Format(), append([]byte{}, frame...), m) != nil {
		return nil
	}
	if m.Type == wamp.Goodbye {
		_ = conn.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseGoodbyeAndOut})
		return nil
	}
	return m
}

// Serve registers URI with the given invocation policy in each session and echoes calls, until the Visitor's context ends.
func (v *Visitor) Serve(policy string) {
	for conn := v.session(); conn != nil; conn = v.session() {
		_ = conn.Send(&wamp.Message{Type: wamp.Register, Request: 1, URI: URI, Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"invoke": policy})})
		for m := v.read(conn); m != nil; m = v.read(conn) {
			switch m.Type {
			case wamp.Invocation:
				_ = conn.Send(&wamp.Message{Type: wamp.Yield, Request: m.Request, Payload: m.Payload})
			case wamp.Error: // A router that is stopping refuses the registration.
				conn.Abort()
			}
		}
		conn.Abort()
	}
}

// Call calls URI in a loop, counts the answers in calls, and fails the test on an error. If the router refuses or ignores a call
// because it is ending the session, Call repeats the call in the next session.
func (v *Visitor) Call(calls *atomic.Int64) {
	for conn := v.session(); conn != nil; conn = v.session() {
		for request := wamp.ID(1); ; request++ {
			if conn.Send(&wamp.Message{Type: wamp.Call, Request: request, URI: URI}) != nil {
				break
			}
			m := v.read(conn)
			if m == nil {
				break
			}
			if m.Type != wamp.Result {
				args, _, _ := m.Payload.Decode()
				if strings.Contains(fmt.Sprint(args), "the router ends this session") && v.read(conn) == nil {
					break
				}
				v.t.Errorf("a call ended with %v %s %v, want RESULT", m.Type, m.URI, args)
			}
			calls.Add(1)
		}
		conn.Abort()
	}
}
