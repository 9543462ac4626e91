package lab

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Config describes the cluster to run.
type Config struct {
	// Router is the wamp-router program.
	Router   string
	Replicas int
	// Hosts is the number of machines for clients; see Host.
	Hosts int
	// Dir is an existing directory for the configurations and the logs.
	Dir string
	// If Direct is true, the kernel forwards the packets between replicas. There is no Switch then, and Hosts must be
	// 0. Use it when clients keep this process so busy that it would delay the packets.
	Direct bool
	// MTU is the size of the largest packet at the Switch. The default is far above that of a real network, which saves work.
	MTU int
	// LinkTimeouts overrides the linkTimeout of some replicas, by replica number.
	LinkTimeouts map[int]time.Duration
	// Seed decides which packets are lost.
	Seed uint64
	// Documents are the resources that the routers serve, which are written as JSON: WampRealm, WampProcedure, and WampCluster for its
	// partitionPolicy.
	Documents []any
	// DrainTimeout of each router. Default 5 s.
	DrainTimeout time.Duration
	// Limits overrides the default limits of each router.
	Limits v1alpha1.RouterLimits
	// Pprof serves /debug/pprof beside the metrics.
	Pprof bool
	// LogLevel of the routers: debug, info (the default), warn, error.
	LogLevel string
}

// Lab is a cluster of processes and the network between them.
type Lab struct {
	Replicas []*Replica
	Hosts    []*Host
	Switch   *Switch
	cfg      Config
	clients  *namespace
	spaces   []*namespace
	open     context.Context // canceled by Close
	close    context.CancelFunc
}

const (
	// clusterNet is the network of the switch, a /24; replica i has the address i+1.
	clusterNet = "198.18.0"
	// clientNets is the prefix of the networks between clients and replicas. Replica i uses clientNets.(i+1).0/24, in
	// which the clients have the address 1 and the replica 2. RFC 2544 reserves both prefixes for network tests.
	clientNets = "198.19"
	maxLab     = 200

	clientPort, adminPort, gossipPort, linksPort = 8080, 9090, 7946, 7947
)

// ErrNotAllowed is returned by New if the user may not create network namespaces.
var ErrNotAllowed = errors.New("network namespaces and TUN devices can be made by root only: run this as root, or with sudo")

// New makes the network and writes the configurations. Nothing runs yet.
func New(cfg Config) (*Lab, error) {
	if os.Geteuid() != 0 {
		return nil, ErrNotAllowed
	}
	if cfg.Replicas < 1 || cfg.Replicas > maxLab {
		return nil, fmt.Errorf("%d replicas: from 1 to %d can be run", cfg.Replicas, maxLab)
	}
	if cfg.DrainTimeout <= 0 {
		cfg.DrainTimeout = 5 * time.Second
	}
	if cfg.MTU == 0 {
		cfg.MTU = tunMTU
	}
	if cfg.LogLevel == "" {
		cfg.LogLevel = "info"
	}
	l := &Lab{cfg: cfg}
	l.open, l.close = context.WithCancel(context.Background())
	if err := l.build(); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

func (l *Lab) build() (err error) {
	key := make([]byte, 32)
	_, _ = rand.Read(key)
	if err := l.write("key", []byte(base64.StdEncoding.EncodeToString(key)+"\n")); err != nil {
		return err
	}
	if err := l.write(adminTokenFile, []byte(adminToken)); err != nil {
		return err
	}
	if err := l.writeDocuments(); err != nil {
		return err
	}
	if l.clients, err = newNamespace(); err != nil {
		return err
	}
	var ports []Port
	defer func() {
		if err != nil {
			for _, p := range ports {
				_ = p.Close()
			}
		}
	}()
	for i := range l.cfg.Replicas {
		space, err := newNamespace()
		if err != nil {
			return err
		}
		l.spaces = append(l.spaces, space)
		inner := fmt.Sprintf("%s.%d", clusterNet, i+1)
		if err := l.plug(i, space); err != nil {
			return err
		}
		if l.cfg.Direct {
			if err := l.route(i, space, inner); err != nil {
				return err
			}
		} else {
			device, err := space.openTUN(inner+"/24", l.cfg.MTU)
			if err != nil {
				return err
			}
			ports = append(ports, Port{device, netip.MustParseAddr(inner)})
		}
		r := newReplica(l, i, space)
		if err := l.writeConfiguration(r); err != nil {
			return err
		}
		l.Replicas = append(l.Replicas, r)
	}
	if l.cfg.Direct {
		return l.clients.do(func() error { return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0) })
	}
	for range l.cfg.Hosts {
		port, err := l.addHost()
		if err != nil {
			return err
		}
		ports = append(ports, port)
	}
	l.Switch = NewSwitch(l.cfg.Seed, ports...)
	return nil
}

// plug connects the clients' namespace to a replica with a veth pair.
func (l *Lab) plug(i int, space *namespace) error {
	outer := fmt.Sprintf("replica%d", i)
	err := l.clients.ip(
		fmt.Sprintf("link add %s type veth peer name clients netns %s", outer, space.path()),
		fmt.Sprintf("addr add %s.%d.1/24 dev %s", clientNets, i+1, outer),
		fmt.Sprintf("link set %s up", outer),
	)
	if err != nil {
		return err
	}
	return space.ip(fmt.Sprintf("addr add %s.%d.2/24 dev clients", clientNets, i+1), "link set clients up")
}

// route lets a replica reach the others through the namespace of the clients. inner is its address in clusterNet.
func (l *Lab) route(i int, space *namespace, inner string) error {
	err := space.ip(
		fmt.Sprintf("addr add %s/32 dev clients", inner),
		fmt.Sprintf("route add %s.0/24 via %s.%d.1 src %s", clusterNet, clientNets, i+1, inner),
	)
	if err != nil {
		return err
	}
	return l.clients.ip(fmt.Sprintf("route add %s/32 via %s.%d.2", inner, clientNets, i+1))
}

func (l *Lab) write(name string, content []byte) error {
	return os.WriteFile(filepath.Join(l.cfg.Dir, name), content, 0o600)
}

// Dial connects from the clients' network namespace.
func (l *Lab) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Cancel the dial when the lab closes, because a removed network never answers.
	defer context.AfterFunc(l.open, cancel)()
	if fail := l.clients.do(func() error {
		var d net.Dialer
		conn, err = d.DialContext(ctx, network, address)
		return nil
	}); fail != nil {
		return nil, fail
	}
	return conn, err
}

// Start starts all replicas, and returns when each of them serves and knows all others.
func (l *Lab) Start(ctx context.Context) error {
	for _, r := range l.Replicas {
		if err := r.Start(); err != nil {
			return err
		}
	}
	return l.AwaitAgreement(ctx, l.Replicas...)
}

// Heal ends all faults of the network.
func (l *Lab) Heal() { l.Switch.SetAll(Rule{}) }

// Close kills the running processes and removes the network. The files in Config.Dir stay.
func (l *Lab) Close() {
	l.close()
	for _, r := range l.Replicas {
		r.close()
	}
	if l.Switch != nil {
		l.Switch.Close()
	}
	for _, space := range l.spaces {
		space.close()
	}
	if l.clients != nil {
		l.clients.close()
	}
}
