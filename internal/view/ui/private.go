package ui

import (
	"crypto/rand"
	"crypto/subtle"
	"net/http"
	"strings"
	"sync/atomic"
)

// Private serves a page at a path that cannot be guessed. It protects programs that read the cluster with their user's
// credentials, because other users of the machine can connect to the port too.
type Private struct {
	handler      http.Handler
	page         http.Handler
	secret       string
	oneTimeToken string
	tokenUsed    atomic.Bool
}

// NewPrivate returns a Private that serves page at a new random path.
func NewPrivate(page http.Handler) *Private {
	p := &Private{page: page, secret: rand.Text(), oneTimeToken: rand.Text()}
	p.handler = guard(http.HandlerFunc(p.serve))
	return p
}

// Path returns the secret URL path at which the page is served.
func (p *Private) Path() string { return "/" + p.secret + "/" }

// Once returns a single-use path that redirects to the page. Use it to start a browser, whose command line other users can
// read in the process list.
func (p *Private) Once() string { return "/open/" + p.oneTimeToken }

// ServeHTTP implements http.Handler.
func (p *Private) ServeHTTP(w http.ResponseWriter, r *http.Request) { p.handler.ServeHTTP(w, r) }

func (p *Private) serve(w http.ResponseWriter, r *http.Request) {
	first, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch {
	case constantTimeEqual(first, p.secret) && strings.HasPrefix(r.URL.Path, p.Path()):
		http.StripPrefix("/"+first, p.page).ServeHTTP(w, r)
	case first == "open" && constantTimeEqual(rest, p.oneTimeToken) && p.tokenUsed.CompareAndSwap(false, true):
		http.Redirect(w, r, p.Path(), http.StatusSeeOther)
	default:
		http.Error(w, "open the address that the command has printed", http.StatusNotFound)
	}
}

func constantTimeEqual(a, b string) bool {
	return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1
}
