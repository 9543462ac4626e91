package main

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// hangingCallNotes returns a note for each shared procedure without failover or a timeout. If a callee's node is lost, its
// open calls hang until the keep-alive ends its session. This is not a warning, because callees on unreliable networks
// depend on that delay.
func hangingCallNotes(docs *config.Documents) (notes []string) {
	index := services.NewIndex(docs.Services, nil)
	for _, p := range docs.Procedures {
		spec := &p.Spec
		shared := spec.Invoke != "" && spec.Invoke != v1alpha1.InvokeSingle && spec.HTTP == nil
		service, _ := index.Lookup(spec.Realm, spec.Match, spec.URI)
		if shared && service == nil && spec.Failover == nil && spec.Timeout == nil {
			notes = append(notes, fmt.Sprintf(
				"WampProcedure %s: if a callee's node is lost, its open calls hang until the keep-alive ends its session: add failover: {}, or a timeout", p.Name))
		}
	}
	return notes
}
