package main

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// placeholderNotes returns a note for each URI placeholder, such as {authid}, that is misspelled, misplaced, or may not work
// for some tokens. These are not warnings, because the manifest may be right: braces are valid in a URI.
func placeholderNotes(docs *config.Documents) (notes []string) {
	add := func(kind, name string, object any) {
		for _, found := range permissions.Notes(object) {
			notes = append(notes, fmt.Sprintf("%s %s: %s: %s", kind, name, found.Field, found.Text))
		}
	}
	for _, r := range docs.Realms {
		add("realm", r.Spec.Realm, r)
	}
	for _, p := range docs.Procedures {
		add("procedure", p.Name, p)
	}
	for _, s := range docs.Services {
		add("service", s.Name, s)
	}
	return notes
}
