package matrix

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
)

const (
	routerCount = 3
	clusterName = "matrix"
	issuer      = "https://login.example"
)

// object is a JSON object in a Kubernetes manifest.
type object = map[string]any

// cluster is three router processes. Its methods may be called from any goroutine once start has returned.
type cluster struct {
	dir       string
	key       *ecdsa.PrivateKey
	replicas  []routerproc.Replica
	processes []*routerproc.Process

	mu sync.Mutex
	// services has the spec of each WampService.
	services map[string]object
}

// start starts the routers, and waits until they are ready. The caller calls stop, also after an error.
func (c *cluster) start(program string) error {
	err := os.Mkdir(c.dir, 0o700)
	if err != nil {
		return err
	}
	c.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	config := routerproc.Cluster{Name: clusterName, Host: routerproc.PrivateHost(), Dir: c.dir, Documents: c.documentsFile()}
	for i := range routerCount {
		config.Replicas = append(config.Replicas, fmt.Sprintf("router-%d", i))
	}
	if err := c.writeDocuments(); err != nil {
		return err
	}
	c.replicas, err = config.Write()
	if err != nil {
		return err
	}
	for i, replica := range c.replicas {
		log := filepath.Join(c.dir, config.Replicas[i]+".log")
		process, err := routerproc.Start(routerproc.Options{Program: program, Configuration: replica.Configuration, Log: log, Launch: startInSession})
		if err != nil {
			return err
		}
		c.processes = append(c.processes, process)
	}
	for i, process := range c.processes {
		if err := process.AwaitReady(c.replicas[i].Admin, patience); err != nil {
			return err
		}
	}
	return nil
}

// startInSession starts a process in its own Unix session. Linux divides CPU time among sessions, so the many clients cannot
// starve a router.
func startInSession(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd.Start()
}

func (c *cluster) stop() {
	for _, process := range c.processes {
		// Ignore the error, because the process may already have exited.
		_ = process.Kill()
	}
}

// addresses returns the value of WAMP_ADDRESS for a client that tries the routers in order, from first on.
func (c *cluster) addresses(first int) string {
	var urls []string
	for i := range routerCount {
		urls = append(urls, "ws://"+c.replicas[(first+i)%routerCount].Address+"/ws")
	}
	return strings.Join(urls, ",")
}

// edit sets a field of a WampService. It does not wait for the routers to read it.
func (c *cluster) edit(service, field string, value any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.services[service][field] = value
	return c.writeDocuments()
}

func (c *cluster) documentsFile() string { return filepath.Join(c.dir, "wamp.yaml") }

func (c *cluster) writeDocuments() error {
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &c.key.PublicKey, Algorithm: string(jose.ES256)}}})
	if err != nil {
		return err
	}
	resource := func(kind, name string, spec object) object {
		return object{"apiVersion": v1alpha1.GroupVersion.String(), "kind": kind, "metadata": object{"name": name}, "spec": spec}
	}
	allow := []string{"call", "register", "subscribe"}
	documents := []object{
		{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": "issuer"}, "stringData": object{"keys": string(keys)}},
		// Majority is the default. It is stated so that the baseline follows it too.
		resource(v1alpha1.KindWampCluster, clusterName, object{"replicas": routerCount, "partitionPolicy": v1alpha1.PartitionMajority}),
		resource(v1alpha1.KindWampRealm, clusterName, object{
			"clusterRef": object{"name": clusterName}, "realm": "realm1", "anonymous": object{"role": "all"},
			"tokens": []object{{"issuer": issuer, "audience": clusterName, "role": "all", "keysRef": object{"name": "issuer", "key": "keys"}}},
			"roles": []object{{"name": "all", "permissions": []object{
				{"uri": "com.", "match": "prefix", "allow": allow},
				{"uri": "wamp.", "match": "prefix", "allow": []string{"call", "subscribe"}},
			}}},
		}),
	}
	for _, name := range slices.Sorted(maps.Keys(c.services)) {
		documents = append(documents, resource(v1alpha1.KindWampService, name, c.services[name]))
	}
	var texts [][]byte
	for _, document := range documents {
		// The routers read YAML, of which JSON is a subset.
		text, err := json.Marshal(document)
		if err != nil {
			return err
		}
		texts = append(texts, text)
	}
	return replaceFile(c.documentsFile(), bytes.Join(texts, []byte("\n---\n")))
}

// writeToken writes a token that the routers accept to a file, as the kubelet does.
func (c *cluster) writeToken(path string, expiry time.Time) error {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: c.key}, nil)
	if err != nil {
		return err
	}
	claims := jwt.Claims{Issuer: issuer, Audience: jwt.Audience{clusterName}, Subject: "service", Expiry: jwt.NewNumericDate(expiry)}
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	if err != nil {
		return err
	}
	return replaceFile(path, []byte(token))
}

// replaceFile replaces a file atomically, so that no reader sees partial content.
func replaceFile(path string, content []byte) error {
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
