package main

import (
	"fmt"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/router/config"
)

const (
	noteQueueMissing = "with a concurrency limit and a timeout, an overload can make all calls time out: add queue: {}"
	noteQueueUnused  = "queue has no effect unless the callees register with the option concurrency: add concurrency"
)

// queueNotes returns a note for each resource that has a concurrency limit and a timeout but no queue, or a queue but no
// concurrency limit. These are not warnings: a batch of calls may need its whole timeout, and callees can register with
// their own limits.
func queueNotes(docs *config.Documents) (notes []string) {
	index := services.NewIndex(docs.Services, docs.Procedures)
	for _, p := range docs.Procedures {
		service, spec := index.Lookup(p.Spec.Realm, p.Spec.Match, p.Spec.URI)
		if service == nil {
			spec = p.Spec
		}
		switch limited := isLimited(index, &spec); {
		case limited && lacksQueue(&spec):
			notes = append(notes, fmt.Sprintf("WampProcedure %s: %s", p.Name, noteQueueMissing))
		case !limited && p.Spec.Queue != nil && spec.HTTP == nil: // an HTTP service has a default concurrency limit
			notes = append(notes, fmt.Sprintf("WampProcedure %s: %s", p.Name, noteQueueUnused))
		}
	}
	for _, service := range docs.Services {
		for _, note := range serviceQueueNotes(index, &service.Spec) {
			notes = append(notes, fmt.Sprintf("WampService %s: %s", service.Name, note))
		}
	}
	return notes
}

// serviceQueueNotes returns the notes about a WampService's queue settings, without duplicates. The service-level queue is
// considered effective if any of its procedures has a concurrency limit.
func serviceQueueNotes(index *services.Index, service *v1alpha1.WampServiceSpec) (notes []string) {
	anyLimited := false
	for _, entry := range service.Procedures {
		_, spec := index.Lookup(service.Realm, entry.Match, entry.URI)
		limited := isLimited(index, &spec)
		anyLimited = anyLimited || limited
		switch {
		case limited && lacksQueue(&spec):
			notes = append(notes, noteQueueMissing)
		case !limited && entry.Queue != nil:
			notes = append(notes, noteQueueUnused)
		}
	}
	if service.Queue != nil && !anyLimited {
		notes = append(notes, noteQueueUnused)
	}
	slices.Sort(notes)
	return slices.Compact(notes)
}

func isLimited(index *services.Index, spec *v1alpha1.WampProcedureSpec) bool {
	return spec.Concurrency != nil || index.InstanceConcurrency(spec.Realm, spec.Match, spec.URI) > 0
}

func lacksQueue(spec *v1alpha1.WampProcedureSpec) bool {
	return spec.Queue == nil && spec.Timeout != nil && spec.Timeout.Duration > 0
}
