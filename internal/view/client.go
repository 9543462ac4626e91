package view

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

const (
	// Silence is how long a stream may be without data. A router sends an empty line every 5 s.
	Silence = 12 * time.Second
	// maxAnswer bounds what is read of one answer. A router before 0.6.0 lists all procedures in one.
	maxAnswer = 256 << 20
	// maxRefusal bounds what is read of the text of an error.
	maxRefusal = 1000
)

var errSilent = fmt.Errorf("no data from the router for %.0f s", Silence.Seconds())

// Port requests a path with its query from the administration port of one router.
type Port func(ctx context.Context, path string) (*http.Response, error)

// PortAt returns the port whose paths follow a base URL. An empty token sends none.
func PortAt(client *http.Client, base, token string) Port {
	token = strings.TrimSpace(token) // as routers do with their token file
	return func(ctx context.Context, path string) (*http.Response, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, base+path, nil)
		if err != nil {
			return nil, err
		}
		if token != "" {
			request.Header.Set("Authorization", "Bearer "+token)
		}
		response, err := client.Do(request)
		if err != nil {
			return nil, causeOf(ctx, err)
		}
		return response, nil
	}
}

// StatusError is an answer of a router that is not OK.
type StatusError struct {
	Path string
	Code int
	Text string
}

// Error implements error.
func (e *StatusError) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("%s returned %d %s: %s", e.Path, e.Code, http.StatusText(e.Code), e.Text), ": ")
}

// HasStatus reports whether an error is the answer of a router with an HTTP status. A router of an earlier release
// answers a path that it does not serve with http.StatusNotFound.
func HasStatus(err error, code int) bool {
	refused, ok := errors.AsType[*StatusError](err)
	return ok && refused.Code == code
}

// open requests a path, and returns the body of an answer that is OK.
func (port Port) open(ctx context.Context, path string) (io.ReadCloser, error) {
	response, err := port(ctx, path)
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(response.Body, maxRefusal))
	return nil, &StatusError{Path: withoutQuery(path), Code: response.StatusCode, Text: strings.TrimSpace(string(text))}
}

// Read requests a path once, and decodes the answer into out.
func (port Port) Read(ctx context.Context, path string, out any) error {
	body, err := port.open(ctx, path)
	if err != nil {
		return err
	}
	defer body.Close()
	content, err := io.ReadAll(io.LimitReader(body, maxAnswer))
	if err != nil {
		return causeOf(ctx, err)
	}
	err = json.Unmarshal(content, out)
	if err != nil {
		return fmt.Errorf("reading the response to %s: %w", withoutQuery(path), err)
	}
	return nil
}

// Follow passes each line of a stream to take, until the stream ends or is silent. It always returns an error.
func Follow[Line any](ctx context.Context, port Port, path string, take func(*Line)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(Silence, func() { cancel(errSilent) })
	defer watchdog.Stop()
	body, err := port.open(ctx, path)
	if err != nil {
		return err
	}
	defer body.Close()
	decoder := json.NewDecoder(watchedReader{body, watchdog})
	for {
		line := new(Line)
		err := decoder.Decode(line)
		switch {
		case err == nil:
			take(line)
		case ctx.Err() == nil && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)):
			return errors.New("the router closed the stream")
		default:
			return causeOf(ctx, err)
		}
	}
}

// watchedReader resets a watchdog at each input, which includes empty lines.
type watchedReader struct {
	body     io.Reader
	watchdog *time.Timer
}

func (r watchedReader) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	if n > 0 {
		r.watchdog.Reset(Silence)
	}
	return n, err
}

func withoutQuery(path string) string {
	path, _, _ = strings.Cut(path, "?")
	return path
}

// causeOf returns what has ended a request, without its URL.
func causeOf(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	if request, ok := errors.AsType[*url.Error](err); ok {
		return request.Err
	}
	return err
}
