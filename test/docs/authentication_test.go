package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// A router can serve the resources that the pages on authentication print or quote, with all their principals.
func TestAuthenticationShowsWhatIsServed(t *testing.T) {
	// The example of session cookies asks the reader to create this Secret, so the test supplies it.
	const secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: site}\nstringData: {ticket: a long one that nobody guesses}\n"
	pages := []string{"authentication.md", "fleets.md"}
	for _, example := range []string{"authentication", "permissions", "multi-tenancy", "authenticators", "session-cookies"} {
		pages = append(pages, "../examples/guides/"+example+"/realm.yaml")
	}
	for _, page := range pages {
		t.Run(page, func(t *testing.T) {
			manifests := realmManifests(t, page)
			if len(manifests) == 0 {
				t.Error("no realm is shown")
			}
			for _, manifest := range manifests {
				docs, err := config.ParseDocuments(page, []byte(secret+"---\n"+manifest))
				if err != nil {
					t.Fatal(err)
				}
				for _, realm := range docs.Realms {
					if problems := auth.CompileWith(realm, auth.Options{Secret: docs.Secret}).Problems(); len(problems) > 0 {
						t.Errorf("compiling the realm reported %v, want no problems", problems)
					}
				}
			}
		})
	}
}

// realmManifests returns the content of a YAML file, or the blocks of a page that have a whole WampRealm.
func realmManifests(t *testing.T, file string) []string {
	t.Helper()
	if strings.HasSuffix(file, ".yaml") {
		return []string{read(t, file)}
	}
	var manifests []string
	for _, block := range yamlBlock.FindAllStringSubmatch(read(t, file), -1) {
		// The operator fetches the keys of a token issuer, so such a realm is not complete as printed.
		if strings.Contains(block[1], "kind: WampRealm") && !strings.Contains(block[1], "issuer:") {
			manifests = append(manifests, block[1])
		}
	}
	return manifests
}
