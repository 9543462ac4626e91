package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// A router can serve the resources on the authentication pages as they are printed, with all their principals.
func TestAuthenticationShowsWhatIsServed(t *testing.T) {
	// session-cookies.md asks the reader to create this Secret, so the test supplies it.
	const secret = "apiVersion: v1\nkind: Secret\nmetadata: {name: site}\nstringData: {ticket: a long one that nobody guesses}\n"
	pages := []string{"authentication.md", "permissions.md", "multi-tenancy.md", "authenticators.md", "session-cookies.md", "auth-reference.md"}
	for _, page := range pages {
		t.Run(page, func(t *testing.T) {
			all := []string{secret}
			for _, block := range yamlBlock.FindAllStringSubmatch(read(t, page), -1) {
				all = append(all, block[1])
			}
			docs, err := config.ParseDocuments(page, []byte(strings.Join(all, "---\n")))
			if err != nil {
				t.Fatal(err)
			}
			if len(docs.Realms) == 0 {
				t.Error("no realm is shown")
			}
			for _, realm := range docs.Realms {
				if problems := auth.CompileWith(realm, auth.Options{Secret: docs.Secret}).Problems(); len(problems) > 0 {
					t.Errorf("compiling the realm reported %v, want no problems", problems)
				}
			}
		})
	}
}
