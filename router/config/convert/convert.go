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

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// Input holds a configuration file of Crossbar.io, nexus or Bondy, and the options for converting it.
type Input struct {
	// Name is the name of the file, for messages.
	Name    string
	Content []byte
	// Folder is the directory to search for the client certificates that the configuration refers to. It may be empty.
	Folder string
	// Cluster is the name of the generated WampCluster. If it is empty, the name is derived from the first realm.
	Cluster string
	// LookupEnv looks up the environment variables that the configuration refers to. If it is nil, all are treated as unset.
	LookupEnv func(name string) (string, bool)
}

// Result holds the generated manifests, and notes for the user.
type Result struct {
	// Documents are the resources, in YAML.
	Documents []byte
	// Hints holds messages about differences and manual steps that the user should review.
	Hints []string
}

// Convert converts another router's configuration to manifests. It returns an error rather than manifests that a router
// would refuse.
func Convert(in Input) (*Result, error) {
	root, err := parse(in.Name, in.Content)
	if err != nil {
		return nil, err
	}
	router, convert := detectSourceRouter(root)
	if convert == nil {
		return nil, fmt.Errorf("%s: unrecognized configuration format: expected config.json or config.yaml of Crossbar.io (with workers), nexus.json (with router.realms), or security_config.json of Bondy (a list of realms)", in.Name)
	}
	if in.LookupEnv == nil {
		in.LookupEnv = func(string) (string, bool) { return "", false }
	}
	out := &output{in: in, objectNames: objectNames(), secrets: secretData{keys: secretKeys(), values: map[string]string{}}}
	err = convert(out, root)
	if wrong := root.err(); wrong != nil {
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

// detectSourceRouter detects which router a configuration belongs to. It returns that router's name and conversion function, or ""
// and nil.
func detectSourceRouter(root *value) (router string, convert func(*output, *value) error) {
	switch {
	case root.kind == yaml.SequenceNode && len(root.items) > 0 && root.items[0].fields["uri"] != nil:
		return "Bondy", convertBondy
	case root.kind != yaml.MappingNode:
	case root.fields["workers"] != nil || root.fields["controller"] != nil:
		return "Crossbar.io", convertCrossbar
	case root.fields["router"] != nil && root.fields["router"].kind == yaml.MappingNode:
		return "nexus", convertNexus
	case root.fields["uri"] != nil: // a single Bondy realm instead of a list
		return "Bondy", func(out *output, root *value) error {
			return convertBondy(out, &value{kind: yaml.SequenceNode, items: []*value{root}, errs: root.errs})
		}
	}
	return "", nil
}

// output accumulates the resources and hints that a conversion generates.
type output struct {
	in          Input
	cluster     *v1alpha1.WampCluster
	clusterDoc  *document // the WampCluster with its YAML comments
	realms      []*realm
	procedures  []*v1alpha1.WampProcedure
	objectNames *nameAllocator
	secrets     secretData
	// missingSecrets holds a YAML comment for each value that the user must add to the Secret, because its environment
	// variable is unset.
	missingSecrets []string
	hints          []string
}

// realm is a WampRealm under construction, with its YAML comments.
type realm struct {
	document
	*v1alpha1.WampRealm
	out        *output
	sourceName string // the realm's name in the input file
	roles      *nameAllocator
}

func (o *output) hint(format string, args ...any) {
	if text := safeSprintf(format, args...); !slices.Contains(o.hints, text) {
		o.hints = append(o.hints, text)
	}
}

// warn adds a message both as a YAML comment on the WampCluster and to Result.Hints. It is for differences that lock clients
// out or need the user's decision.
func (o *output) warn(path, format string, args ...any) {
	o.clusterDoc.note(path, format, args...)
	o.hint(format, args...)
}

// warn adds a message both as a YAML comment on the WampRealm and to Result.Hints.
func (r *realm) warn(path, format string, args ...any) {
	r.note(path, format, args...)
	r.out.hint("realm %s: %s", r.Spec.Realm, safeSprintf(format, args...))
}

var validClusterName = regexp.MustCompile(`^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$`)

// initCluster creates the WampCluster. Unless Input.Cluster is set, its name is derived from realm.
func (o *output) initCluster(realm string) error {
	name := o.in.Cluster
	if name == "" {
		name = clusterName(realm)
	}
	replicas := int32(3)
	o.cluster = &v1alpha1.WampCluster{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindWampCluster,
		Name: name,
		Spec: v1alpha1.WampClusterSpec{Replicas: &replicas},
	}
	o.clusterDoc = &document{object: o.cluster}
	o.secrets.name = name + "-people"
	if !validClusterName.MatchString(name) {
		return errors.New("write a name for the cluster of at most 40 lower-case letters, digits and '-', with a letter first")
	}
	return nil
}

// realm returns the WampRealm for a realm's name in the input file, and creates it on first use.
func (o *output) realm(source string) *realm {
	for _, r := range o.realms {
		if r.sourceName == source {
			return r
		}
	}
	uri := source
	if !validURI(source) || strings.HasPrefix(source+".", "wamp.") {
		uri = realmURI(source)
	}
	r := &realm{out: o, sourceName: source, roles: roleNames(), WampRealm: &v1alpha1.WampRealm{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: v1alpha1.KindWampRealm,
		Name: o.objectNames.nameFor(source),
		Spec: v1alpha1.WampRealmSpec{ClusterRef: v1alpha1.ClusterReference{Name: o.cluster.Name}, Realm: uri},
	}}
	r.object = r.WampRealm
	if uri != source {
		r.note("spec.realm", "was %q, which is no URI: clients have to change it", source)
		o.hint("the realm %q is called %s here: clients have to change it", source, uri)
	}
	o.realms = append(o.realms, r)
	return r
}

// role returns the converted role for a role's name in the input file, or nil.
func (r *realm) role(source string) *v1alpha1.Role {
	name, ok := r.roles.assigned[source]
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

// nextRolePath returns the field path that the next added role will have, such as spec.roles[2].
func (r *realm) nextRolePath() string {
	return fmt.Sprintf("spec.roles[%d]", len(r.Spec.Roles))
}

func (r *realm) addRole(source string, role v1alpha1.Role) {
	role.Name = r.roles.nameFor(source)
	if role.Name != source {
		r.note(r.nextRolePath()+".name", "was %q", source)
		r.out.hint("the role %q is called %s here: change it in authenticators and in clients that name it", source, role.Name)
	}
	r.Spec.Roles = append(r.Spec.Roles, role)
}

// principal returns the principal with the authid name, and its field path. It adds the principal if necessary. It returns
// nil if the principal already exists with a different role.
func (r *realm) principal(name, role string) (p *v1alpha1.Principal, path string) {
	role = r.roles.nameFor(role)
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

// addServicePrincipal adds a principal with a random ticket, for a component that ran inside the old router and must now
// connect as a client. It returns the principal's authid.
func (o *output) addServicePrincipal(r *realm, name, role, why string) string {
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
	p.Ticket = &v1alpha1.TicketCredential{SecretRef: o.secrets.add(name, "ticket", rand.Text())}
	r.note(path, "%s", why)
	return name
}

// omitDefaults clears each "match: exact", which is the default, to shorten the generated YAML.
func (r *realm) omitDefaults() {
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

// yaml returns all generated resources as one YAML file, with instructions in a header comment.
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
# wait instead, declare their procedures with a hold. See docs/policies.md.
`, router, file)
	documents := []*document{o.clusterDoc}
	for _, r := range o.realms {
		r.omitDefaults()
		documents = append(documents, &r.document)
	}
	for _, p := range o.procedures {
		documents = append(documents, &document{object: p})
	}
	if len(o.secrets.values) > 0 || len(o.missingSecrets) > 0 {
		secret := &document{object: map[string]any{
			"apiVersion": "v1", "kind": "Secret", "metadata": map[string]string{"name": o.secrets.name}, "stringData": o.secrets.values,
		}}
		for _, text := range o.missingSecrets {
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
