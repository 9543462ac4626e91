package docs

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/config/convert"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// migrations are the folders of the examples that migration.md links to.
var migrations = []struct {
	folder string
	source string
	realms int
	// skipped is the number of documents that convert writes before those of converted.yaml: its
	// introduction, and for Bondy a WampCluster with default settings.
	skipped int
}{
	{"crossbar", "config.json", 2, 1},
	{"nexus", "nexus.json", 1, 1},
	{"bondy", "security_config.json", 1, 2},
}

// example returns the content of a file of the examples.
func example(t *testing.T, folder, file string) string {
	t.Helper()
	return read(t, filepath.Join("../examples/migration", folder, file))
}

// converted returns the resources of an example.
func converted(t *testing.T, folder string) *config.Documents {
	t.Helper()
	docs, err := config.ParseDocuments(folder, []byte(example(t, folder, "converted.yaml")))
	if err != nil {
		t.Fatal(err)
	}
	return docs
}

// Each converted example includes the Secrets that its principals need to log in.
func TestPrincipalsOfMigrationCanLogIn(t *testing.T) {
	for _, m := range migrations {
		t.Run(m.folder, func(t *testing.T) {
			docs := converted(t, m.folder)
			if len(docs.Realms) != m.realms {
				t.Errorf("%d realms are shown, want %d", len(docs.Realms), m.realms)
			}
			for _, realm := range docs.Realms {
				if problems := auth.CompileWith(realm, auth.Options{Secret: docs.Secret}).Problems(); len(problems) > 0 {
					t.Errorf("compiling the realm reported %v, want no problems", problems)
				}
			}
		})
	}
}

// The resources in each migration example equal the output of convert for the example's configuration.
func TestMigrationShowsWhatConvertWrites(t *testing.T) {
	// Mask the tickets, because each conversion generates new random ones.
	ticket := regexp.MustCompile(`: [A-Z2-7]{26}\n`)
	for _, m := range migrations {
		result, err := convert.Convert(convert.Input{Name: m.source, Content: []byte(example(t, m.folder, m.source))})
		if err != nil {
			t.Fatal(err)
		}
		documents := strings.Split(string(result.Documents), "---\n")[m.skipped:]
		got := ticket.ReplaceAllString(strings.Join(documents, "---\n"), ": NEW\n")
		shown := ticket.ReplaceAllString(example(t, m.folder, "converted.yaml"), ": NEW\n")
		if got != shown {
			t.Errorf("%s: the command writes\n%s\nand the example has\n%s", m.folder, got, shown)
		}
	}
}

// bondyRealm holds the fields of a realm in Bondy's security configuration that the test compares.
type bondyRealm struct {
	URI    string
	Groups []struct {
		Name   string
		Groups []string
	}
	Users []struct {
		Username, Password string
		Groups             []string
		AuthorizedKeys     []string `json:"authorized_keys"`
	}
	Grants []struct {
		Roles       any // either the string "all" or a list of group names
		Permissions []string
		Resources   []struct{ URI, Match string }
	}
}

// allows reports whether Bondy lets a member of the groups do something: all grants that match add up.
func (r *bondyRealm) allows(groups []string, permission, uri string) bool {
	for _, g := range r.Groups {
		if slices.Contains(groups, g.Name) {
			groups = slices.Concat(groups, g.Groups)
		}
	}
	for _, grant := range r.Grants {
		roles, _ := grant.Roles.([]any)
		if grant.Roles != "all" && !slices.ContainsFunc(roles, func(role any) bool { return slices.Contains(groups, role.(string)) }) {
			continue
		}
		for _, resource := range grant.Resources {
			match, err := wamp.ParseMatch(resource.Match)
			if err == nil && pattern.Matches(match, resource.URI, uri) && slices.Contains(grant.Permissions, permission) {
				return true
			}
		}
	}
	return false
}

// The users of the Bondy example can log in to the converted resources with the same passwords and keys, and have the same permissions.
func TestMigrationFromBondy(t *testing.T) {
	var realms []bondyRealm
	if err := json.Unmarshal([]byte(example(t, "bondy", "security_config.json")), &realms); err != nil {
		t.Fatal(err)
	}
	docs := converted(t, "bondy")
	realm := docs.Realms[0]
	i := slices.IndexFunc(realms, func(r bondyRealm) bool { return r.URI == realm.Spec.Realm })
	if i < 0 {
		t.Fatalf("Bondy has no realm %s", realm.Spec.Realm)
	}
	there := &realms[i]
	groups := map[string][]string{realm.Spec.Anonymous.Role: {"anonymous"}}
	for _, user := range there.Users {
		i := slices.IndexFunc(realm.Spec.Principals, func(p v1alpha1.Principal) bool { return p.AuthID == user.Username })
		if i < 0 {
			t.Errorf("no principal %s", user.Username)
			continue
		}
		here := &realm.Spec.Principals[i]
		groups[here.Role] = user.Groups
		if user.Password != "" {
			want := user.Password
			if salted := here.WampCRA.Salted; salted != nil {
				var err error
				if want, err = auth.DeriveCRA(user.Password, *salted); err != nil {
					t.Fatal(err)
				}
			}
			ref := here.WampCRA.SecretRef
			if data, _ := docs.Secret(realm.Namespace, ref.Name); string(data[ref.Key]) != want {
				t.Errorf("the secret of %s is %q, want %q", user.Username, data[ref.Key], want)
			}
		}
		if len(user.AuthorizedKeys) > 0 && !slices.Equal(here.Cryptosign.PublicKeys, user.AuthorizedKeys) {
			t.Errorf("the keys of %s are %q, want %q", user.Username, here.Cryptosign.PublicKeys, user.AuthorizedKeys)
		}
	}
	compiled := auth.CompileWith(realm, auth.Options{Secret: docs.Secret})
	for role, groups := range groups {
		for _, uri := range []string{"com.shop.catalogue.list", "com.shop.order.add", "com.shop.till.open", "com.shop.other", "com.other"} {
			for permission, action := range map[string]auth.Action{
				"wamp.call": auth.Call, "wamp.register": auth.Register, "wamp.publish": auth.Publish, "wamp.subscribe": auth.Subscribe,
			} {
				if got, want := compiled.Role(role).Allows(action, uri), there.allows(groups, permission, uri); got != want {
					t.Errorf("%s of %s for the role %s: %t, want %t", permission, uri, role, got, want)
				}
			}
		}
	}
}
