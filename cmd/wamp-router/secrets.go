package main

import (
	"regexp"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/config"
)

// missingSecret finds the Secret in a warning of the packages auth and outgoing. It is NAME or NAMESPACE/NAME.
var missingSecret = regexp.MustCompile(`there is no Secret (\S+)`)

// withoutExternalSecrets removes the warnings about Secrets that are not among the documents, and returns the sorted
// names of these. A warning about a Secret that is there, and lacks a key, stays.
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

// unfetchedKeys is the part of a warning of package auth about keys that only the operator provides.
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

// hasSecret reports whether the documents have a Secret. A name alone may be in the namespace of any realm or procedure.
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
