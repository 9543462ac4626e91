package client

import (
	"cmp"
	"fmt"
	"strings"
)

const missingServiceFormat = `no job runs, because no WampService declares a procedure that this program may register. Declare one:
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: my-service}
spec:
  clusterRef: {name: my-cluster}
  realm: %q
  invoke: %s # a WampProcedure for these procedures must have the same policy
  procedures:`

// manifestEntry describes a procedure for the manifest of a missingServiceError. match and invoke may be empty.
type manifestEntry struct {
	uri, match, invoke string
}

func newManifestEntry(uri string, options Options) manifestEntry {
	text := func(option string) string {
		if options[option] == nil {
			return ""
		}
		return fmt.Sprint(options[option]) // a string, a Match or a Policy
	}
	return manifestEntry{uri: uri, match: text("match"), invoke: text("invoke")}
}

// missingServiceError means that no job can run, because none of the program's procedures has a lease. It matches
// ErrInvalidArgument, with which routers refuse such a lease.
type missingServiceError struct {
	realm string
	// procedures is not empty.
	procedures []manifestEntry
}

// Error includes a WampService for the first procedure. A WampService has one policy, so it lists only the procedures that
// name the same one as the first.
func (e *missingServiceError) Error() string {
	invoke := e.procedures[0].invoke
	var text strings.Builder
	fmt.Fprintf(&text, missingServiceFormat, e.realm, cmp.Or(invoke, string(InvokeFirst)))
	for _, p := range e.procedures {
		if p.invoke == invoke {
			fmt.Fprintf(&text, "\n  - {uri: %q, match: %s}", p.uri, cmp.Or(p.match, string(MatchExact)))
		}
	}
	return text.String()
}

func (e *missingServiceError) Unwrap() error { return ErrInvalidArgument }
