// Package contest starts the servers under comparison, runs the same workloads on each in turn, and prints the tables.
package contest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// These constants name the compared servers in the tables.
const (
	Ours        = "wamp-router"
	NoLoop      = "no event loop"     // wamp-router with eventLoop: Disabled
	Baseline    = "baseline"          // another build of wamp-router
	Unencrypted = "unencrypted links" // wamp-router without a cluster key
	Nexus       = "nexus"
	NATS        = "nats-server"
	Queue       = "JetStream" // nats-server with a work queue in memory
	Relay       = "bare relay"

	// WithJetStream is nats-server with JetStream enabled and no streams.
	WithJetStream = "nats-server with JetStream"
)

// serverSet holds the processes of one server or cluster under test.
type serverSet struct {
	servers     []*process.Server
	pids        []int
	policy      string // invocation policy of the called procedure
	work        Work
	busyLoad    string // see Config.busyLoad
	unencrypted bool   // the routers have no cluster key
	jetStream   bool   // the nats-servers have JetStream enabled
	linkTimeout time.Duration
	// address holds each replica's address, by protocol.
	address map[wire.Protocol][]string
	admin   []string // admin addresses; set only for wamp-router
}

func (s *serverSet) add(p *process.Server, err error) error {
	if err == nil {
		s.servers, s.pids = append(s.servers, p), append(s.pids, p.PID)
	}
	return err
}

func (s *serverSet) stop() {
	for _, server := range s.servers {
		server.Stop()
	}
}

// starter starts the replicas of one kind of server. bin is the directory of the executables, and dir receives
// configurations and logs.
type starter func(ctx context.Context, bin, dir string, replicas int, s *serverSet) error

var starters = map[string]starter{
	Ours: startOurs, Baseline: startOurs, Unencrypted: startOurs, NoLoop: startNoLoop, Nexus: startNexus, NATS: startNATS, Queue: startJetStream, Relay: startRelay,
	WithJetStream: startNATS,
}

func (cfg Config) start(ctx context.Context, name, dir string, replicas int) (*serverSet, error) {
	s := &serverSet{policy: cfg.Policy, work: cfg.current, unencrypted: name == Unencrypted, address: map[wire.Protocol][]string{}}
	s.linkTimeout = cfg.LinkTimeout
	s.busyLoad = cfg.busyLoad
	s.jetStream = name == WithJetStream || cfg.busyLoad == load.Replays
	if name == Baseline {
		cfg.Bin = cfg.Baseline
	}
	dir, err := os.MkdirTemp(dir, "servers")
	if err != nil {
		return nil, err
	}
	if err := starters[name](ctx, cfg.Bin, dir, replicas, s); err != nil {
		s.stop()
		return nil, err
	}
	return s, nil
}

// realmDocument returns the resources that wamp-router serves: a realm that is open to all clients, and the called procedure.
func realmDocument(policy string, w Work) string {
	kind := "WampProcedure"
	fields := "uri: " + wire.Procedure
	if w.Service {
		kind = "WampService"
		fields = "procedures: [{" + fields + "}]"
	}
	if w.Setting != "" {
		fields += ", " + w.Setting
	}
	return `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: bench}
spec:
  clusterRef: {name: bench}
  realm: ` + wire.Realm + `
  anonymous: {role: all}
  http: {}
  roles:
    - name: all
      permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: ` + kind + `
metadata: {name: called}
spec: {clusterRef: {name: bench}, realm: ` + wire.Realm + `, invoke: ` + policy + ", " + fields + `}
`
}

// startOurs starts wamp-router as a pod runs it.
func startOurs(ctx context.Context, bin, dir string, replicas int, s *serverSet) error {
	return startRouters(ctx, bin, dir, replicas, "", s)
}

const noLoop = "eventLoop: Disabled\n"

func startNoLoop(ctx context.Context, bin, dir string, replicas int, s *serverSet) error {
	return startRouters(ctx, bin, dir, replicas, noLoop, s)
}

// startRouters is like startOurs, but appends the YAML text in more to the routers' configuration.
func startRouters(ctx context.Context, bin, dir string, replicas int, more string, s *serverSet) error {
	ports, err := process.FreePorts(4 * replicas)
	if err != nil {
		return err
	}
	realm := filepath.Join(dir, "realm.yaml")
	documents := realmDocument(s.policy, s.work)
	if s.busyLoad != "" {
		documents = neighborRealms(s.busyLoad)
	}
	if s.busyLoad != "" || s.work.Only.Protocol == wire.DeflatedWeb {
		more += "webSocket: {compression: {}}\n"
	}
	if err := os.WriteFile(realm, []byte(documents), 0o600); err != nil {
		return err
	}
	keyFile := ""
	if !s.unencrypted {
		keyFile = filepath.Join(dir, "cluster.key")
		key := base64.StdEncoding.EncodeToString([]byte(rand.Text()[:24]))
		if err := os.WriteFile(keyFile, []byte(key), 0o600); err != nil {
			return err
		}
	}
	// Force the event loop on, as in a pod without a CPU limit, even if GOMAXPROCS is raised to imitate a large node.
	if s.work.Bulk > 0 {
		more += "eventLoop: Enabled\n"
	}
	if s.work.secure() {
		file := filepath.Join(dir, "tls.pem")
		if _, err := writeCertificate(file); err != nil {
			return err
		}
		more += fmt.Sprintf("tls: {certFile: %q, keyFile: %[1]q}\n", file)
	}
	peers := fmt.Appendf(nil, "{apiVersion: wamp-operator.io/v1alpha1, kind: RouterPeers, replicas: %d}", replicas)
	if err := os.WriteFile(filepath.Join(dir, "peers.yaml"), peers, 0o600); err != nil {
		return err
	}
	for i := range replicas {
		name := fmt.Sprintf("wamp-router-%d-of-%d", i, replicas)
		port := ports[4*i:]
		client, admin := loopback(port[0]), loopback(port[1])
		file := filepath.Join(dir, name+".yaml")
		err := os.WriteFile(file, fmt.Appendf(nil, `apiVersion: wamp-operator.io/v1alpha1
kind: RouterConfiguration
listen: %s
admin: {listen: %q}
cluster: {name: bench, replica: %s, gossip: %q, links: %q, advertise: 127.0.0.1, join: [%q], keyFile: %q, linkTimeout: %v}
documents: [realm.yaml]
drainTimeout: 1s
%s`, client, admin, name, loopback(port[2]), loopback(port[3]), loopback(ports[2]), keyFile, s.linkTimeout, more), 0o600)
		if err != nil {
			return err
		}
		if err := s.add(process.Start(ctx, dir, name, []string{client, admin}, filepath.Join(bin, "wamp-router"),
			"serve", "--config", file, "--log-level", "warn", "--pprof")); err != nil {
			return err
		}
		s.admin = append(s.admin, admin)
		for _, p := range []wire.Protocol{wire.Raw, wire.RawJSON, wire.Converted, wire.Web, wire.SecureWeb, wire.DeflatedWeb, wire.EventStream} {
			s.address[p] = append(s.address[p], client)
		}
	}
	for i, server := range s.servers {
		if err := server.Await(ctx, "become ready", func() bool { return get("http://"+s.admin[i]+"/readyz", nil) == nil }); err != nil {
			return err
		}
	}
	return nil
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// get fetches a URL, and copies the body to the writer if that is not nil.
func get(url string, to io.Writer) (err error) {
	client := http.Client{Timeout: time.Minute}
	answer, err := client.Get(url)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, answer.Body.Close()) }()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, answer.Status)
	}
	if to != nil {
		_, err = io.Copy(to, answer.Body)
	}
	return err
}

func startNexus(ctx context.Context, bin, dir string, _ int, s *serverSet) error {
	ports, err := process.FreePorts(2)
	if err != nil {
		return err
	}
	raw, web := loopback(ports[0]), loopback(ports[1])
	s.address[wire.Raw], s.address[wire.Web] = []string{raw}, []string{web}
	return s.add(process.Start(ctx, dir, "nexus", []string{raw, web}, filepath.Join(bin, "nexus-router"),
		"-realm", wire.Realm, "-rawsocket", raw, "-websocket", web))
}

// startNATS starts nats-servers whose routes have TLS, as the links of routers do.
func startNATS(ctx context.Context, bin, dir string, replicas int, s *serverSet) error {
	ports, err := process.FreePorts(3 * replicas)
	if err != nil {
		return err
	}
	certificate := filepath.Join(dir, "tls.pem")
	if _, err := writeCertificate(certificate); err != nil {
		return err
	}
	tls := fmt.Sprintf("tls {cert_file: %q, key_file: %[1]q, ca_file: %[1]q}", certificate)
	for i := range replicas {
		port := ports[3*i:]
		listens := []string{loopback(port[0])}
		s.address[wire.NATS] = append(s.address[wire.NATS], listens[0])
		config := fmt.Sprintf("listen: %q\n", listens[0])
		if replicas > 1 {
			config += fmt.Sprintf("cluster {name: bench, listen: %q, routes: [%q], %s}\n", loopback(port[1]), "nats://"+loopback(ports[1]), tls)
		}
		protocol := natsProtocol(s.work.Only.Protocol)
		if s.busyLoad == load.CompressedEvents {
			protocol = wire.DeflatedNATS
		}
		webOptions := map[wire.Protocol]string{wire.SecureNATS: tls, wire.WebNATS: "no_tls: true", wire.DeflatedNATS: "no_tls: true, compression: true"}
		if options := webOptions[protocol]; options != "" {
			web := loopback(port[2])
			listens = append(listens, web)
			s.address[protocol] = append(s.address[protocol], web)
			config += fmt.Sprintf("websocket {listen: %q, %s}\n", web, options)
		}
		name := fmt.Sprintf("nats-%d-of-%d", i, replicas)
		if s.jetStream {
			config += fmt.Sprintf("server_name: %q\njetstream {store_dir: %q}\n", name, filepath.Join(dir, name))
			if i > 0 {
				config += fmt.Sprintf("server_tags: [%q]\n", load.ReceiversTag)
			}
		}
		file := filepath.Join(dir, name+".conf")
		if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
			return err
		}
		if err := s.add(process.Start(ctx, dir, name, listens, filepath.Join(bin, "nats-server"), "-c", file)); err != nil {
			return err
		}
	}
	// Wait for the routes. Without them, each server would pass calls to its own callee, and the measurement would be
	// wrong without any error.
	for _, server := range s.servers {
		routed := func() bool { return replicas == 1 || bytes.Contains(server.Log(), []byte("Route connection created")) }
		if err := server.Await(ctx, "connect its routes", routed); err != nil {
			return err
		}
	}
	return nil
}

func startJetStream(ctx context.Context, bin, dir string, _ int, s *serverSet) error {
	ports, err := process.FreePorts(1)
	if err != nil {
		return err
	}
	address := loopback(ports[0])
	s.address[wire.JetStream] = []string{address}
	return s.add(process.Start(ctx, dir, "jetstream", []string{address}, filepath.Join(bin, "nats-server"),
		"-a", "127.0.0.1", "-p", fmt.Sprint(ports[0]), "--jetstream", "--store_dir", dir))
}

func startRelay(ctx context.Context, _, dir string, _ int, s *serverSet) error {
	ports, err := process.FreePorts(1)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	address := loopback(ports[0])
	s.address[wire.Raw] = []string{address}
	return s.add(process.Start(ctx, dir, "relay", []string{address}, self, "relay", address))
}
