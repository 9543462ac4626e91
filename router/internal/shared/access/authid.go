package access

import (
	"fmt"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/ownuris"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// BlameAuthID returns a sentence if a role would allow a request to a client by {authid}, were its authid one plain
// component of a URI. Otherwise it returns "".
func BlameAuthID(role *auth.Role, authID string, r Request) string {
	const standIn = "\u2205" // a plain authid that no permission is likely to name
	flaw := ownuris.Flaw(authID)
	if authID == "" || flaw == "" || !strings.Contains(r.URI, authID) {
		return ""
	}
	r.URI = strings.ReplaceAll(r.URI, authID, standIn)
	if Decide(role, r, nil).Allows(r.Action) || !Decide(role.WithAuthID(standIn), r, nil).Allows(r.Action) {
		return ""
	}
	return fmt.Sprintf("%s does not stand for the authid %q, because that %s", ownuris.Placeholder, authID, flaw)
}
