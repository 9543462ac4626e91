package lab

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
)

const (
	documentsFile  = "documents.yaml"
	adminTokenFile = "admin-token"
	// adminToken needs no secrecy, because only the lab's own network namespaces reach the routers.
	adminToken = "token-of-the-lab"
)

// writeDocuments writes the routers' documents as JSON, which is valid YAML.
func (l *Lab) writeDocuments() error {
	var all bytes.Buffer
	for _, d := range l.cfg.Documents {
		content, err := json.Marshal(d)
		if err != nil {
			return fmt.Errorf("writing documents: %w", err)
		}
		all.WriteString("---\n")
		all.Write(content)
		all.WriteByte('\n')
	}
	next := documentsFile + ".next" // Write a temporary file and rename it, so that no router reads a partial file.
	if err := l.write(next, all.Bytes()); err != nil {
		return err
	}
	return os.Rename(filepath.Join(l.cfg.Dir, next), filepath.Join(l.cfg.Dir, documentsFile))
}

// Declare replaces the documents file. It does not wait for the routers to reload the file.
func (l *Lab) Declare(documents ...any) error {
	l.cfg.Documents = documents
	return l.writeDocuments()
}

func (l *Lab) writeConfiguration(r *Replica) error {
	c := v1alpha1.RouterConfiguration{
		Listen:       fmt.Sprintf(":%d", clientPort),
		Admin:        v1alpha1.RouterAdmin{Listen: fmt.Sprintf(":%d", adminPort), TokenFile: adminTokenFile},
		Documents:    []string{documentsFile},
		DrainTimeout: &metav1.Duration{Duration: l.cfg.DrainTimeout},
		Limits:       l.cfg.Limits,
		Cluster: &v1alpha1.RouterClusterConfiguration{
			Name: "chaos", Replica: r.Name, KeyFile: "key",
			Gossip: fmt.Sprintf(":%d", gossipPort), Links: fmt.Sprintf(":%d", linksPort),
			Advertise: fmt.Sprintf("%s.%d", clusterNet, r.number+1),
		},
	}
	if timeout, ok := l.cfg.LinkTimeouts[r.number]; ok {
		c.Cluster.LinkTimeout = &metav1.Duration{Duration: timeout}
	}
	for i := range l.cfg.Replicas {
		if i != r.number {
			c.Cluster.Join = append(c.Cluster.Join, fmt.Sprintf("%s.%d:%d", clusterNet, i+1, gossipPort))
		}
	}
	if err := routerproc.WritePeers(l.cfg.Dir, l.cfg.Replicas); err != nil {
		return err
	}
	return routerproc.WriteConfiguration(filepath.Join(l.cfg.Dir, r.Name+".yaml"), c)
}
