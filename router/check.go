package router

import (
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/outgoing"
)

// OutgoingProblems returns the reasons why a router could not serve some of the webhooks and HTTP procedures in docs.
func OutgoingProblems(docs *config.Documents) []error { return outgoing.Compile(docs).Problems }
