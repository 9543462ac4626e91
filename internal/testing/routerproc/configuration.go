//go:build unix

package routerproc

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testport"
)

// Cluster describes routers that listen on one address of this machine and share a gossip key.
type Cluster struct {
	Name string
	// Host is a loopback address.
	Host string
	// Replicas are the names of the routers.
	Replicas []string
	// Dir is an existing directory for the files of the cluster.
	Dir string
	// Documents is the path of the file that the routers serve.
	Documents string
	// Configure changes the configuration of a replica before it is written. It may be nil.
	Configure func(replica int, c *v1alpha1.RouterConfiguration)
}

// Replica is a router of a Cluster whose configuration has been written.
type Replica struct {
	// Address is the host and port for clients, and Admin that of the administration port.
	Address, Admin string
	// Configuration is the path of the replica's RouterConfiguration file.
	Configuration string
}

// Write chooses free ports, and writes the key, the peers file and the configuration of each replica.
func (c Cluster) Write() ([]Replica, error) {
	keyFile := filepath.Join(c.Dir, c.Name+".key")
	if err := os.WriteFile(keyFile, []byte("MDEyMzQ1Njc4OWFiY2RlZg=="), 0o600); err != nil {
		return nil, err
	}
	n := len(c.Replicas)
	if err := WritePeers(c.Dir, n); err != nil {
		return nil, err
	}
	ports, err := testport.List(4 * n)
	if err != nil {
		return nil, err
	}
	var addresses []string
	for _, port := range ports {
		addresses = append(addresses, net.JoinHostPort(c.Host, strconv.Itoa(port)))
	}
	clients := addresses[:n]
	admins := addresses[n : 2*n]
	gossip := addresses[2*n : 3*n]
	links := addresses[3*n:]

	var replicas []Replica
	for i, name := range c.Replicas {
		configuration := v1alpha1.RouterConfiguration{
			Listen: clients[i], Admin: v1alpha1.RouterAdmin{Listen: admins[i]}, Documents: []string{c.Documents},
			Cluster: &v1alpha1.RouterClusterConfiguration{
				Name: c.Name, Replica: name, KeyFile: keyFile,
				Advertise: c.Host, Gossip: gossip[i], Links: links[i], Join: gossip,
			},
		}
		if c.Configure != nil {
			c.Configure(i, &configuration)
		}
		path := filepath.Join(c.Dir, name+".yaml")
		if err := WriteConfiguration(path, configuration); err != nil {
			return nil, err
		}
		replicas = append(replicas, Replica{Address: clients[i], Admin: admins[i], Configuration: path})
	}
	return replicas, nil
}

// WriteConfiguration writes c to a file, with its kind and API version.
func WriteConfiguration(path string, c v1alpha1.RouterConfiguration) error {
	c.TypeMeta = metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "RouterConfiguration"}
	content, err := json.Marshal(c) // the router reads YAML, of which JSON is a subset
	if err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return os.WriteFile(path, content, 0o600)
}

// WritePeers writes the peers file that gives the number of routers to those whose configurations are in dir.
func WritePeers(dir string, replicas int) error {
	content := fmt.Sprintf("{apiVersion: %s, kind: %s, replicas: %d}", v1alpha1.GroupVersion, v1alpha1.KindRouterPeers, replicas)
	return os.WriteFile(filepath.Join(dir, v1alpha1.RouterPeersFile), []byte(content), 0o600)
}

// PrivateHost returns a loopback address for one cluster. A port is unbound between the test that found it free and the
// start of its router, and again during a restart. On an address of its own, no other test can take it meanwhile.
// Only Linux answers on all of 127.0.0.0/8.
func PrivateHost() string {
	if runtime.GOOS != "linux" {
		return "127.0.0.1"
	}
	return fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
}
