package main

import (
	"errors"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// withoutExternalSecrets removes the warnings about Secrets that are not in docs, and returns those Secrets' sorted names.
// It keeps a warning about a missing key in a Secret that is in docs.
func withoutExternalSecrets(warnings []error, docs *config.Documents) (remaining []error, external []string) {
	for _, warning := range warnings {
		if missing, ok := errors.AsType[*auth.MissingSecretError](warning); ok && !hasSecret(docs, missing) {
			external = append(external, missing.Secret())
		} else {
			remaining = append(remaining, warning)
		}
	}
	slices.Sort(external)
	return remaining, slices.Compact(external)
}

func hasSecret(docs *config.Documents, missing *auth.MissingSecretError) bool {
	_, found := docs.Secret(missing.Namespace, missing.Name)
	return found
}

// withoutFetchedKeys removes the warnings about the keys of token issuers and ServiceAccounts that the operator fetches,
// and returns a note for each.
func withoutFetchedKeys(warnings []error) (remaining []error, notes []string) {
	for _, warning := range warnings {
		if problem, ok := errors.AsType[auth.Problem](warning); ok && errors.Is(problem, auth.ErrKeysNotFetched) {
			notes = append(notes, problem.Consequence()+" until the operator has fetched the issuer's keys")
		} else {
			remaining = append(remaining, warning)
		}
	}
	return remaining, notes
}
