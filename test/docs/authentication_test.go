package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// What the pages about log-ins show can be served as it stands, with all its principals.
func TestAuthenticationShowsWhatIsServed(t *testing.T) {
	text := read(t, "authentication.md") + read(t, "authenticators.md")
	// The page asks the reader to create this Secret.
	all := []string{"apiVersion: v1\nkind: Secret\nmetadata: {name: site}\nstringData: {ticket: a long one that nobody guesses}\n"}
	for _, block := range yamlBlock.FindAllStringSubmatch(text, -1) {
		all = append(all, block[1])
	}
	docs, err := config.ParseDocuments("authentication.md", []byte(strings.Join(all, "---\n")))
	if err != nil {
		t.Fatal(err)
	}
	if len(docs.Realms) != 4 {
		t.Errorf("%d realms are shown", len(docs.Realms))
	}
	for _, realm := range docs.Realms {
		if problems := auth.CompileWith(realm, auth.Options{Secret: docs.Secret}).Problems(); len(problems) > 0 {
			t.Error(problems)
		}
	}
}
