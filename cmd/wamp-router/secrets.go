package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/config"
)

// missingSecret matches the warnings of packages auth and outgoing about a missing Secret. It captures NAME or
// NAMESPACE/NAME.
var missingSecret = regexp.MustCompile(`there is no Secret (\S+)`)

// withoutExternalSecrets removes the warnings about Secrets that are not in docs, and returns those Secrets' sorted names.
// It keeps a warning about a missing key in a Secret that is in docs.
func withoutExternalSecrets(warnings []string, docs *config.Documents) (remaining, external []string) {
	for _, warning := range warnings {
		found := missingSecret.FindStringSubmatch(warning)
		if found == nil || hasSecret(docs, found[1]) {
			remaining = append(remaining, warning)
		} else {
			external = append(external, found[1])
		}
	}
	slices.Sort(external)
	return remaining, slices.Compact(external)
}

// unfetchedKeys is the substring that identifies package auth's warning about a token issuer's keys, which only the operator
// fetches.
const unfetchedKeys = "the operator has not read the keys of the issuer"

// withoutFetchedKeys removes the warnings about the keys of token issuers and ServiceAccounts that the operator fetches,
// and returns a note for each.
func withoutFetchedKeys(warnings []string) (remaining, notes []string) {
	for _, warning := range warnings {
		if consequence, _, found := strings.Cut(warning, ": "+unfetchedKeys); found {
			notes = append(notes, consequence+" until the operator has fetched the issuer's keys")
		} else {
			remaining = append(remaining, warning)
		}
	}
	return remaining, notes
}

// hasSecret reports whether docs contains the Secret named by reference, which is NAME or NAMESPACE/NAME. A bare NAME is
// looked up in the namespace of every realm and procedure.
func hasSecret(docs *config.Documents, reference string) bool {
	namespace, name, qualified := strings.Cut(reference, "/")
	namespaces := []string{namespace}
	if !qualified {
		name = reference
		namespaces = []string{""}
		for _, realm := range docs.Realms {
			namespaces = append(namespaces, realm.Namespace)
		}
		for _, procedure := range docs.Procedures {
			namespaces = append(namespaces, procedure.Namespace)
		}
	}
	return slices.ContainsFunc(namespaces, func(namespace string) bool {
		_, found := docs.Secret(namespace, name)
		return found
	})
}
