package routers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// patience is how long one router may take to answer.
	patience = 10 * time.Second
)

var errPatience = fmt.Errorf("no answer within %s", patience)

// errUnknownPath: the router is of a version that does not serve this.
var errUnknownPath = errors.New("this router is older than the command")

// Port is the administration port of a router.
type Port struct {
	// URL has the scheme and the host.
	URL string
	// Dial connects to the port. Nil connects to the host of the URL.
	Dial func(context.Context) (net.Conn, error)
	// Token returns the bearer token for a request; nil sends none.
	Token func() string
	// Rejected is the error for a request that the router does not authorize.
	Rejected string
}

// Reader reads the administration port of one router, and keeps its connection.
type Reader struct {
	port   Port
	client http.Client
	// timedOut is when a request last got no answer in time, or nil.
	timedOut atomic.Pointer[time.Time]
}

// NewReader returns a reader of a port. Close it.
func NewReader(port Port) *Reader {
	transport := &http.Transport{}
	if port.Dial != nil {
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return port.Dial(ctx) }
	}
	return &Reader{port: port, client: http.Client{Transport: transport}}
}

// Request requests a path with its query.
func (r *Reader) Request(ctx context.Context, path string) (*http.Response, error) {
	token := ""
	if r.port.Token != nil {
		token = r.port.Token()
	}
	return view.PortAt(&r.client, r.port.URL, token)(ctx, path)
}

// Close ends the connection.
func (r *Reader) Close() { r.client.CloseIdleConnections() }

func (r *Reader) links(ctx context.Context) (*v1alpha1.RouterLinks, error) {
	out := &v1alpha1.RouterLinks{}
	return out, r.get(ctx, "/v1/links", nil, out)
}

func (r *Reader) problems(ctx context.Context) (*view.Problems, error) {
	out := &view.Problems{}
	return out, r.get(ctx, "/v1/problems", nil, out)
}

func (r *Reader) callees(ctx context.Context, key view.ProcedureKey) (*v1alpha1.RouterCallees, error) {
	out := &v1alpha1.RouterCallees{}
	return out, r.get(ctx, "/v1/callees", url.Values{"realm": {key.Realm}, "uri": {key.URI}, "match": {string(key.Match)}}, out)
}

func (r *Reader) figures(ctx context.Context, of *view.ProcedureKey) (*v1alpha1.RouterFigures, error) {
	out, query := &v1alpha1.RouterFigures{}, url.Values{}
	if of != nil {
		query = url.Values{"realm": {of.Realm}, "uri": {of.URI}, "match": {string(of.Match)}}
	}
	return out, r.get(ctx, "/v1/figures", query, out)
}

// get reads the answer to a request into out. After a timeout it fails at once for a while: a command makes
// several requests, and would otherwise wait for a frozen router in each of them.
func (r *Reader) get(ctx context.Context, path string, query url.Values, out any) error {
	if at := r.timedOut.Load(); at != nil && time.Since(*at) < patience {
		return errPatience
	}
	err := r.read(ctx, path, query, out)
	if errors.Is(err, errPatience) {
		r.timedOut.Store(new(time.Now()))
	}
	return err
}

func (r *Reader) read(ctx context.Context, path string, query url.Values, out any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, errPatience)
	defer cancel()
	err := view.Port(r.Request).Read(ctx, path+"?"+query.Encode(), out)
	switch {
	case view.HasStatus(err, http.StatusNotFound):
		return errUnknownPath
	case view.HasStatus(err, http.StatusUnauthorized):
		return errors.New(r.port.Rejected)
	}
	return err
}
