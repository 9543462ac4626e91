package routers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Dial connects to a port of a pod.
type Dial func(ctx context.Context, namespace, pod string, port int) (net.Conn, error)

const (
	// patience is how long one router may take to answer.
	patience = 10 * time.Second
	// mostBytes bounds what is read of one answer.
	mostBytes = 256 << 20
)

var errPatience = fmt.Errorf("no answer within %s", patience)

// errUnknownPath: the router is of a version that does not serve this.
var errUnknownPath = errors.New("the router does not support this request")

// reader asks one router.
type reader struct {
	namespace, pod, token string
	client                http.Client
}

func newReader(dial Dial, namespace, pod, token string) *reader {
	return &reader{namespace: namespace, pod: pod, token: token, client: http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dial(ctx, namespace, pod, resource.PortAdmin)
		},
		MaxIdleConnsPerHost: 1,
	}}}
}

// Getter returns a function that requests paths of the administration port of a router.
func (s *Source) Getter(namespace, pod, token string) func(context.Context, string) (*http.Response, error) {
	r := newReader(s.Dial, namespace, pod, token)
	return r.request
}

// request requests a path with its query.
func (r *reader) request(ctx context.Context, path string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.pod+path, nil)
	if err != nil {
		return nil, err
	}
	request.Host = "localhost" // a forwarded port ends at the loopback address of the pod
	request.Header.Set("Authorization", "Bearer "+r.token)
	response, err := r.client.Do(request)
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	return response, nil
}

func (r *reader) close() { r.client.CloseIdleConnections() }

func (r *reader) state(ctx context.Context) (*v1alpha1.RouterState, error) {
	out := &v1alpha1.RouterState{}
	if err := r.get(ctx, "/v1/state", nil, out); err != nil {
		return nil, err
	}
	if !out.Complete || out.Router == nil {
		return nil, errors.New("the router returned an incomplete state")
	}
	return out, nil
}

func (r *reader) links(ctx context.Context) (*v1alpha1.RouterLinks, error) {
	out := &v1alpha1.RouterLinks{}
	return out, r.get(ctx, "/v1/links", nil, out)
}

func (r *reader) callees(ctx context.Context, key snapshot.ProcedureKey) (*v1alpha1.RouterCallees, error) {
	out := &v1alpha1.RouterCallees{}
	return out, r.get(ctx, "/v1/callees", url.Values{"realm": {key.Realm}, "uri": {key.URI}, "match": {string(key.Match)}}, out)
}

func (r *reader) figures(ctx context.Context, of *snapshot.ProcedureKey) (*v1alpha1.RouterFigures, error) {
	out, query := &v1alpha1.RouterFigures{}, url.Values{}
	if of != nil {
		query = url.Values{"realm": {of.Realm}, "uri": {of.URI}, "match": {string(of.Match)}}
	}
	return out, r.get(ctx, "/v1/figures", query, out)
}

func (r *reader) get(ctx context.Context, path string, query url.Values, out any) error {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, errPatience)
	defer cancel()
	response, err := r.request(ctx, path+"?"+query.Encode())
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, mostBytes))
	switch {
	case err != nil:
		return causeOf(ctx, err)
	case response.StatusCode == http.StatusNotFound:
		return errUnknownPath
	case response.StatusCode == http.StatusUnauthorized:
		return errors.New("the router rejected the token: the Secret does not match the one of the router")
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("%s returned %s: %s", path, response.Status, strings.TrimSpace(string(body)))
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("reading the response to %s: %w", path, err)
	}
	return nil
}

// causeOf is what ended the request, without the URL, which says nothing here.
func causeOf(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		return wrapped.Err
	}
	return err
}
