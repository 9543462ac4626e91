package convert

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// Input is a configuration of another router.
type Input struct {
	// Name is the name of the file, for messages.
	Name    string
	Content []byte
	// Folder contains the certificates of clients. It is empty if there is none.
	Folder string
	// Cluster is the name of the WampCluster. If it is empty, the name is made of the first realm.
	Cluster string
	// LookupEnv returns environment variables that the configuration refers to. Without it, none is set.
	LookupEnv func(name string) (string, bool)
}

// Result is the equivalent of a configuration.
type Result struct {
	// Documents are the resources, in YAML.
	Documents []byte
	// Hints describe what needs attention.
	Hints []string
}

// Convert returns the resources for a configuration. They are valid.
func Convert(in Input) (*Result, error) {
	root, err := parse(in.Name, in.Content)
	if err != nil {
		return nil, err
	}
	router, convert := recognize(root)
	if convert == nil {
		return nil, fmt.Errorf("%s: unrecognized configuration format: expected config.json or config.yaml of Crossbar.io (with workers), nexus.json (with router.realms), or security_config.json of Bondy (a list of realms)", in.Name)
	}
	if in.LookupEnv == nil {
		in.LookupEnv = func(string) (string, bool) { return "", false }
	}
	out := &output{in: in, objects: objectNames(), secrets: vault{keys: secretKeys(), values: map[string]string{}}}
	err = convert(out, root)
	if wrong := root.failed(); wrong != nil {
		return nil, wrong
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", in.Name, err)
	}
	for _, r := range out.realms {
		if r.Spec.Anonymous == nil && len(r.Spec.Principals) == 0 && len(r.Spec.Authenticators) == 0 {
			out.hint("no client can join the realm %s before you add principals or an authenticator", r.Spec.Realm)
		}
	}
	documents, err := out.yaml(router)
	if err != nil {
		return nil, err
	}
	if _, err := config.ParseDocuments("the result", documents); err != nil {
		return nil, fmt.Errorf("%s cannot be converted as a whole:\n%w", in.Name, err)
	}
	return &Result{Documents: documents, Hints: out.hints}, nil
}

// recognize returns the router that a configuration is for, and the function that converts it.
func recognize(root *value) (router string, convert func(*output, *value) error) {
	switch {
	case root.kind == yaml.SequenceNode && len(root.items) > 0 && root.items[0].fields["uri"] != nil:
		return "Bondy", convertBondy
	case root.kind != yaml.MappingNode:
	case root.fields["workers"] != nil || root.fields["controller"] != nil:
		return "Crossbar.io", convertCrossbar
	case root.fields["router"] != nil && root.fields["router"].kind == yaml.MappingNode:
		return "nexus", convertNexus
	case root.fields["uri"] != nil: // one realm
		return "Bondy", func(out *output, root *value) error {
			return convertBondy(out, &value{kind: yaml.SequenceNode, items: []*value{root}, wrong: root.wrong})
		}
	}
	return "", nil
}

// output collects the resources.
type output struct {
	in         Input
	cluster    *v1alpha1.WampCluster
	top        *document // of the cluster
	realms     []*realm
	procedures []*v1alpha1.WampProcedure
	objects    *names
	secrets    vault
	// unset are the values that are not in the Secret.
	unset []string
	hints []string
}

// realm is a WampRealm while it is made.
type realm struct {
	document
	*v1alpha1.WampRealm
	out    *output
	source string // its name in the configuration
	roles  *names
}

func (o *output) hint(format string, args ...any) {
	if text := sentence(format, args...); !slices.Contains(o.hints, text) {
		o.hints = append(o.hints, text)
	}
}

// warn adds a comment to the cluster that is also a hint: something locks clients out, or needs a decision.
func (o *output) warn(path, format string, args ...any) {
	o.top.note(path, format, args...)
	o.hint(format, args...)
}

// warn adds a comment to the realm that is also a hint.
func (r *realm) warn(path, format string, args ...any) {
	r.note(path, format, args...)
	r.out.hint("realm %s: %s", r.Spec.Realm, sentence(format, args...))
}

var validClusterName = regexp.MustCompile(`^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$`)

// begin makes the cluster, which has the name of its first realm.
func (o *output) begin(realm string) error {
	name := o.in.Cluster
	if name == "" {
		name = clusterName(realm)
	}
	replicas := int32(3)
	o.cluster = &v1alpha1.WampCluster{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindWampCluster},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       v1alpha1.WampClusterSpec{Replicas: &replicas},
	}
	o.top = &document{object: o.cluster}
	o.secrets.name = name + "-people"
	if !validClusterName.MatchString(name) {
		return errors.New("write a name for the cluster of at most 40 lower-case letters, digits and '-', with a letter first")
	}
	return nil
}

// realm returns the WampRealm for a realm of the configuration.
func (o *output) realm(source string) *realm {
	for _, r := range o.realms {
		if r.source == source {
			return r
		}
	}
	uri := source
	if !validURI(source) || strings.HasPrefix(source+".", "wamp.") {
		uri = realmURI(source)
	}
	r := &realm{out: o, source: source, roles: roleNames(), WampRealm: &v1alpha1.WampRealm{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindWampRealm},
		ObjectMeta: metav1.ObjectMeta{Name: o.objects.of(source)},
		Spec:       v1alpha1.WampRealmSpec{ClusterRef: v1alpha1.ClusterReference{Name: o.cluster.Name}, Realm: uri},
	}}
	r.object = r.WampRealm
	if uri != source {
		r.note("spec.realm", "was %q, which is no URI: clients have to change it", source)
		o.hint("the realm %q is called %s here: clients have to change it", source, uri)
	}
	o.realms = append(o.realms, r)
	return r
}

// role returns a role of the realm, or nil.
func (r *realm) role(source string) *v1alpha1.Role {
	name, ok := r.roles.given[source]
	if !ok {
		return nil
	}
	for i := range r.Spec.Roles {
		if r.Spec.Roles[i].Name == name {
			return &r.Spec.Roles[i]
		}
	}
	return nil
}

// nextRole returns the path of the role that is added next.
func (r *realm) nextRole() string {
	return fmt.Sprintf("spec.roles[%d]", len(r.Spec.Roles))
}

func (r *realm) addRole(source string, role v1alpha1.Role) {
	role.Name = r.roles.of(source)
	if role.Name != source {
		r.note(r.nextRole()+".name", "was %q", source)
		r.out.hint("the role %q is called %s here: change it in authenticators and in clients that name it", source, role.Name)
	}
	r.Spec.Roles = append(r.Spec.Roles, role)
}

// principal returns the principal with a name and its path, which is added if it is not there. If it has another role
// already it returns nil.
func (r *realm) principal(name, role string) (p *v1alpha1.Principal, path string) {
	role = r.roles.of(role)
	for i := range r.Spec.Principals {
		if p := &r.Spec.Principals[i]; p.AuthID == name {
			if p.Role != role {
				return nil, ""
			}
			return p, fmt.Sprintf("spec.principals[%d]", i)
		}
	}
	r.Spec.Principals = append(r.Spec.Principals, v1alpha1.Principal{AuthID: name, Role: role})
	last := len(r.Spec.Principals) - 1
	return &r.Spec.Principals[last], fmt.Sprintf("spec.principals[%d]", last)
}

// newcomer adds a principal with a new ticket, for a program that was part of the router. It returns
// the authid.
func (o *output) newcomer(r *realm, name, role, why string) string {
	name = strings.Map(func(c rune) rune {
		if validAuthID(string(c)) {
			return c
		}
		return '-'
	}, name)
	for n, first := 2, name; ; n++ {
		taken := false
		for i := range r.Spec.Principals {
			taken = taken || r.Spec.Principals[i].AuthID == name
		}
		if !taken {
			break
		}
		name = fmt.Sprintf("%s-%d", first, n)
	}
	p, path := r.principal(name, role)
	p.Ticket = &v1alpha1.TicketCredential{SecretRef: o.secrets.keep(name, "ticket", rand.Text())}
	r.note(path, "%s", why)
	return name
}

// shorten removes fields that have their default.
func (r *realm) shorten() {
	for i := range r.Spec.Roles {
		for j := range r.Spec.Roles[i].Permissions {
			if p := &r.Spec.Roles[i].Permissions[j]; p.Match == v1alpha1.PatternExact {
				p.Match = ""
			}
		}
	}
	for i := range r.Spec.EventHistory {
		if h := &r.Spec.EventHistory[i]; h.Match == v1alpha1.PatternExact {
			h.Match = ""
		}
	}
}

// yaml returns all documents.
func (o *output) yaml(router string) ([]byte, error) {
	var out bytes.Buffer
	file := o.cluster.Name + ".yaml"
	fmt.Fprintf(&out, `# Converted from a configuration of %s. Save it as %s, read the comments, and then:
#
#   wamp-router check -f %[2]s    # what is missing, with lines
#   wamp-router dev -f %[2]s      # try it on this machine
#   kubectl apply -f %[2]s        # the operator starts the routers
#
# Calls fail while their service reconnects, as it does in each rolling update. To have them
# wait instead, declare their procedures with a hold. See docs/procedures.md.
`, router, file)
	documents := []*document{o.top}
	for _, r := range o.realms {
		r.shorten()
		documents = append(documents, &r.document)
	}
	for _, p := range o.procedures {
		documents = append(documents, &document{object: p})
	}
	if len(o.secrets.values) > 0 || len(o.unset) > 0 {
		secret := &document{object: map[string]any{
			"apiVersion": "v1", "kind": "Secret", "metadata": map[string]string{"name": o.secrets.name}, "stringData": o.secrets.values,
		}}
		for _, text := range o.unset {
			secret.note("stringData", "%s", text)
		}
		documents = append(documents, secret)
		out.WriteString("#\n# The Secret at the end has passwords: keep this file like the original.\n")
	}
	for _, d := range documents {
		text, err := d.yaml()
		if err != nil {
			return nil, err
		}
		out.WriteString("---\n")
		out.Write(text)
	}
	return out.Bytes(), nil
}
