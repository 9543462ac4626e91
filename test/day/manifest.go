package day

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Settings selects the configuration that the routers serve in a run.
type Settings string

const (
	// Default uses examples/shop/wamp.yaml.
	Default Settings = "default"
	// Production adds all that examples/production.yaml sets: TLS, log-ins, limits, and the settings of its service.
	Production Settings = "production"
)

// manifest is the resources that the routers serve.
type manifest struct {
	Cluster  v1alpha1.WampClusterSpec
	Realm    v1alpha1.WampRealmSpec
	Services map[string]*v1alpha1.WampServiceSpec
}

const (
	clusterName = "shop"
	// ticket is the ticket of every principal.
	ticket = "a ticket for one day"
)

// principals maps each program to the authid in examples/production.yaml that it logs in with.
var principals = map[string]string{orders: "greeter", stock: "greeter", front: "web", "wamp": "admin"}

func loadManifest(repo string, settings Settings) (*manifest, error) {
	m, err := readManifest(filepath.Join(repo, "examples/shop/wamp.yaml"))
	if err != nil {
		return nil, err
	}
	// Drop the principals, which only the shop's web page uses.
	m.Realm.Principals = nil
	if settings == Default {
		return m, nil
	}
	production, err := readManifest(filepath.Join(repo, "examples/production.yaml"))
	if err != nil {
		return nil, err
	}
	m.Cluster = production.Cluster
	production.Realm.ClusterRef = m.Realm.ClusterRef
	production.Realm.EventHistory = m.Realm.EventHistory
	m.Realm = production.Realm
	// Extend the roles of production.yaml, because the shop's services also make calls and its callers also publish.
	for program, action := range map[string]v1alpha1.Action{orders: "call", front: "publish"} {
		if permission := m.shopPermission(program); !slices.Contains(permission.Allow, action) {
			permission.Allow = append(permission.Allow, action)
		}
	}
	for name, own := range m.Services {
		merged := production.Services["greeter"].DeepCopy()
		merged.ClusterRef = own.ClusterRef
		merged.Invoke = own.Invoke
		merged.Procedures = own.Procedures
		merged.Concurrency = own.Concurrency
		merged.Queue = own.Queue
		m.Services[name] = merged
	}
	return m, nil
}

// readManifest reads a file of the examples, with the URIs of the shop in place of the greeter's.
func readManifest(path string) (*manifest, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	m := &manifest{Services: map[string]*v1alpha1.WampServiceSpec{}}
	for text := range strings.SplitSeq(strings.ReplaceAll(string(content), "com.example.", "com.shop."), "\n---\n") {
		var document struct {
			Kind     string
			Metadata struct{ Name string }
			Spec     json.RawMessage
		}
		if err := yaml.Unmarshal([]byte(text), &document); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		var spec any
		switch document.Kind {
		case v1alpha1.KindWampCluster:
			spec = &m.Cluster
		case v1alpha1.KindWampRealm:
			spec = &m.Realm
		case v1alpha1.KindWampService:
			m.Services[document.Metadata.Name] = &v1alpha1.WampServiceSpec{}
			spec = m.Services[document.Metadata.Name]
		// Skip the Secret, because manifest.documents generates its own.
		case "Secret":
			continue
		default:
			return nil, fmt.Errorf("%s: the day cannot use a %s", path, document.Kind)
		}
		if err := json.Unmarshal(document.Spec, spec); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return m, nil
}

func (m *manifest) clone() *manifest {
	c := &manifest{Cluster: *m.Cluster.DeepCopy(), Realm: *m.Realm.DeepCopy(), Services: map[string]*v1alpha1.WampServiceSpec{}}
	for name, spec := range m.Services {
		c.Services[name] = spec.DeepCopy()
	}
	return c
}

// role returns the role with which a program logs in.
func (m *manifest) role(program string) *v1alpha1.Role {
	var name string
	if m.Realm.Anonymous != nil {
		name = m.Realm.Anonymous.Role
	}
	for _, principal := range m.Realm.Principals {
		if principal.AuthID == principals[program] {
			name = principal.Role
		}
	}
	return &m.Realm.Roles[slices.IndexFunc(m.Realm.Roles, func(r v1alpha1.Role) bool { return r.Name == name })]
}

// shopPermission returns a program's permission for all URIs of the shop.
func (m *manifest) shopPermission(program string) *v1alpha1.Permission {
	permissions := m.role(program).Permissions
	return &permissions[slices.IndexFunc(permissions, func(p v1alpha1.Permission) bool { return p.URI == "com.shop." })]
}

// declares reports whether a procedure belongs to a WampService.
func (m *manifest) declares(uri string) bool {
	for _, service := range m.Services {
		for _, p := range service.Procedures {
			if p.URI == uri || p.Match == v1alpha1.MatchPrefix && strings.HasPrefix(uri, p.URI) {
				return true
			}
		}
	}
	return false
}

// documents returns the resources as YAML. The WampCluster has only the part that routers read.
func (m *manifest) documents() ([]byte, error) {
	resource := func(kind, name string, spec any) map[string]any {
		return map[string]any{"apiVersion": v1alpha1.GroupVersion.String(), "kind": kind, "metadata": map[string]string{"name": name}, "spec": spec}
	}
	cluster := map[string]any{"replicas": routerCount}
	if m.Cluster.PartitionPolicy != "" {
		cluster["partitionPolicy"] = m.Cluster.PartitionPolicy
	}
	all := []map[string]any{resource(v1alpha1.KindWampCluster, clusterName, cluster), resource(v1alpha1.KindWampRealm, clusterName, m.Realm)}
	for name, spec := range m.Services {
		all = append(all, resource(v1alpha1.KindWampService, name, spec))
	}
	if len(m.Realm.Principals) > 0 {
		tickets := map[string]string{}
		for _, principal := range m.Realm.Principals {
			tickets[principal.AuthID] = ticket
		}
		all = append(all, map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": map[string]string{"name": "example-tickets"}, "stringData": tickets})
	}
	var texts [][]byte
	for _, document := range all {
		text, err := yaml.Marshal(document)
		if err != nil {
			return nil, err
		}
		texts = append(texts, text)
	}
	// Sort the documents, so that equal manifests produce identical files.
	slices.SortFunc(texts, bytes.Compare)
	return bytes.Join(texts, []byte("---\n")), nil
}
