package oracle

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// documents returns the documents that the routers load at the start.
func (p *plan) documents() string { return p.documentsWith(p.othersFirst) }

// documentsWith returns the documents of the plan. If others is true, they include declarations for URIs that the
// application does not use.
func (p *plan) documentsWith(others bool) string {
	documents := p.realm(others)
	if p.allSides {
		documents += routertest.AllSides
	}
	for _, procedure := range p.procedures {
		documents += declaration(procedure.uri, procedure.fields())
	}
	if p.has(slowAuthorizer) {
		documents += authorizerDocuments
	}
	if others && p.has(otherDeclarations) {
		// These declarations nearly match the application's URIs, and would break its calls if they applied.
		const harsh = "invoke: last, timeout: 1ms, concurrency: 1, idempotent: true"
		documents += declaration("app.mixed0", harsh)
		documents += declaration("app.mixed0xx", harsh+", match: prefix")
		documents += declaration("app..other", harsh+", match: wildcard")
		documents += routertest.Service("app.mixed", harsh)
	}
	return documents
}

// declaration returns a WampProcedure whose name is valid even if its URI has a wildcard.
func declaration(uri, fields string) string {
	return strings.Replace(routertest.Procedure(uri, fields), "..", ".any.", 1)
}

func (p *plan) realm(others bool) string {
	realm := routertest.OpenRealm
	if p.has(slowAuthorizer) {
		realm = strings.Replace(realm, `uri: ""`, "uri: open.", 1) // the authorizer decides where no permission matches
		realm += "      authorizer: {realm: " + authorizerRealm + ", procedure: " + authorizerURI + "}\n"
	}
	if p.has(crossbarDialect) {
		realm += "  dialect: Crossbar\n"
	}
	if p.has(httpCallers) {
		realm += "  http: {}\n"
	}
	if p.publisher != nil {
		realm += "  eventHistory:\n    - {uri: shop., match: prefix}\n"
	}
	if others && p.has(otherHistories) {
		realm += "    - {" + p.otherHistory + ", limit: 2}\n"
	}
	return realm
}
