package main

import "fmt"

// location is a heading of a page in docs.
type location struct {
	page, anchor string
}

// moved maps each page that a released manual had, and this one lacks, to the section that holds its text.
var moved = map[string]location{
	"admin-port":           {"wamp-router", "administration-port"},
	"argocd":               {"install", "argo-cd-and-flux"},
	"attributes":           {"authentication", "attributes"},
	"comparison":           {"migration", "comparison"},
	"http-outgoing":        {"http", "outgoing-http"},
	"ingress":              {"network", "ingress-and-gateway-api"},
	"kubectl":              {"cli", "kubectl-wamp"},
	"router-configuration": {"wamp-router", "router-configuration-file"},
	"sizing":               {"production", "sizing"},
	"tenants":              {"security", "several-namespaces-on-one-wampcluster"},
	"tls":                  {"network", "tls"},
	"types":                {"clients", "types-across-languages"},
	"ui":                   {"cli", "web-ui"},
}

// redirectPage sends a browser on to another address. A static host cannot answer with status 301.
const redirectPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Page moved</title>
<link rel="canonical" href="%[1]s">
<meta http-equiv="refresh" content="0; url=%[1]s">
<a href="%[1]s">This page has moved.</a>
</html>
`

// addRedirects puts a redirect at the address of each moved page. MkDocs copies these files as they are.
func (s *site) addRedirects() {
	for name, to := range moved {
		s.files["docs/"+name+"/index.html"] = fmt.Appendf(nil, redirectPage, "../"+to.page+"/#"+to.anchor)
	}
}
