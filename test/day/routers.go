package day

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
)

const (
	routerCount = 3
	// connectionLimit is far above what the shop needs, and low enough for a step to fill a router.
	connectionLimit = 200
)

// routers holds the three router processes of a run. Like a pod, each has its own copy of the manifests.
type routers struct {
	program string
	dir     string
	secure  bool

	replicas []routerproc.Replica
	// processes holds the most recent process of each replica.
	processes [routerCount]*routerproc.Process
}

func routerName(i int) string { return fmt.Sprintf("router-%d", i) }

// configure writes the files of all routers.
func (r *routers) configure(m *manifest) error {
	host := routerproc.PrivateHost()
	cluster := routerproc.Cluster{Name: clusterName, Host: host, Dir: r.dir}
	cluster.Configure = func(i int, c *v1alpha1.RouterConfiguration) {
		c.Documents = []string{r.documentsFile(i)}
		c.Limits = m.Cluster.Limits
		c.Limits.Connections = new(int32(connectionLimit))
		if r.secure {
			c.TLS = &v1alpha1.RouterTLS{CertFile: r.file("tls.crt"), KeyFile: r.file("tls.key")}
		}
	}
	documents, err := m.documents()
	if err != nil {
		return err
	}
	for i := range routerCount {
		cluster.Replicas = append(cluster.Replicas, routerName(i))
		err = errors.Join(err, r.writeDocuments(i, documents))
	}
	if r.secure {
		err = errors.Join(err, r.writeCertificate(host), os.WriteFile(r.file("ticket"), []byte(ticket), 0o600))
	}
	if err != nil {
		return err
	}
	r.replicas, err = cluster.Write()
	return err
}

func (r *routers) file(name string) string { return filepath.Join(r.dir, name) }

// documentsFile returns the path of a router's documents. The file has the same name at each router, because routers compare their
// documents together with the names of the files.
func (r *routers) documentsFile(i int) string {
	return r.file(filepath.Join(routerName(i)+"-documents", "wamp.yaml"))
}

func (r *routers) writeDocuments(i int, content []byte) error {
	path := r.documentsFile(i)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func (r *routers) writeCertificate(host string) error {
	template := &x509.Certificate{
		NotAfter: time.Now().Add(24 * time.Hour), IPAddresses: []net.IP{net.ParseIP(host)}, IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = clusterName
	certificate := testcert.SelfSigned(template)
	return errors.Join(
		os.WriteFile(r.file("tls.crt"), certificate.PEM(), 0o600),
		os.WriteFile(r.file("tls.key"), certificate.KeyPEM(), 0o600))
}

// env returns the variables with which a program connects and logs in.
func (r *routers) env(program string) []string {
	scheme := "ws"
	var env []string
	if r.secure {
		scheme = "wss"
		env = []string{"WAMP_CA_FILE=" + r.file("tls.crt"), "WAMP_AUTHID=" + principals[program], "WAMP_TICKET_FILE=" + r.file("ticket")}
	}
	var addresses, admins []string
	for _, replica := range r.replicas {
		addresses = append(addresses, scheme+"://"+replica.Address+"/ws")
		admins = append(admins, replica.Admin)
	}
	return append(env, "WAMP_ADDRESS="+strings.Join(addresses, ","), "WAMP_ADMIN="+strings.Join(admins, ","), "WAMP_CONFIG="+r.file("contexts.yaml"))
}

// start starts a router unless it is running.
func (r *routers) start(i int) error {
	if r.processes[i] != nil && r.processes[i].Running() {
		return nil
	}
	process, err := routerproc.Start(routerproc.Options{Program: r.program, Configuration: r.replicas[i].Configuration, Log: r.file(routerName(i) + ".log")})
	if err == nil {
		r.processes[i] = process
	}
	return err
}

// startAll starts the routers that are not running, and waits until all are ready.
func (r *routers) startAll() error {
	for i := range routerCount {
		if err := r.start(i); err != nil {
			return err
		}
	}
	for i, process := range r.processes {
		if err := process.AwaitReady(r.replicas[i].Admin, patience); err != nil {
			return fmt.Errorf("%s: %w", routerName(i), err)
		}
	}
	return nil
}

func (r *routers) killAll() {
	for _, process := range r.processes {
		if process != nil {
			// Ignore the error, because the process may already have exited.
			_ = process.Kill()
		}
	}
}

var adminClient = &http.Client{Timeout: patience, Transport: &http.Transport{}}

// get reads a path of a router's administration port into answer.
func (r *routers) get(i int, path string, answer any) error {
	response, err := adminClient.Get("http://" + r.replicas[i].Admin + path)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s of %s: %s", path, routerName(i), response.Status)
	}
	return json.NewDecoder(response.Body).Decode(answer)
}

// documentsHash returns the hash of the documents that a router serves, or "" if the router does not answer.
func (r *routers) documentsHash(i int) string {
	var state v1alpha1.RouterState
	if r.get(i, "/v1/state", &state) != nil || state.Router == nil {
		return ""
	}
	return state.Router.Documents.Hash
}

// lookUp returns what the first router knows of an instance. It is the zero value if the instance is not registered.
func (r *routers) lookUp(instance string) v1alpha1.RouterInstanceState {
	var state v1alpha1.RouterState
	if r.get(0, "/v1/state", &state) == nil {
		for _, service := range state.Services {
			for _, found := range service.Instances {
				if found.Instance == instance && !found.Away {
					return found
				}
			}
		}
	}
	return v1alpha1.RouterInstanceState{}
}

var incidentLine = regexp.MustCompile(`(?m)^time=(\S+) level=\w+ msg=incident .*summary=(.*)`)

// loggedIncidents returns the incidents that the routers have logged since a time.
func (r *routers) loggedIncidents(since time.Time) ([]problem, error) {
	var found []problem
	for i := range routerCount {
		content, err := os.ReadFile(r.file(routerName(i) + ".log"))
		if err != nil {
			return nil, err
		}
		for _, line := range incidentLine.FindAllStringSubmatch(string(content), -1) {
			at, err := time.Parse(time.RFC3339, line[1])
			if err != nil {
				return nil, err
			}
			if at.After(since) {
				found = append(found, problem{Summary: line[2]})
			}
		}
	}
	return found, nil
}
