package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// This file makes connections to ports of pods through the API server, as kubectl port-forward
// does, but opens no port on this machine.

// PodDialer opens port forwards to pods, with the credentials in Config.
type PodDialer struct{ Config *rest.Config }

// Dial connects to a port on the loopback address of a pod. A refusal by the API server or kubelet is returned either by
// Dial or by the connection's first Read.
func (d PodDialer) Dial(ctx context.Context, namespace, pod string, port int) (net.Conn, error) {
	dialer, err := d.dialer(namespace, pod)
	if err != nil {
		return nil, err
	}
	connection, err := negotiate(ctx, dialer)
	if err != nil {
		return nil, fmt.Errorf("forwarding port %d: %w", port, err)
	}
	c, err := open(connection, addr(namespace+"/"+pod+":"+strconv.Itoa(port)), port)
	if err != nil {
		_ = connection.Close()
		return nil, fmt.Errorf("forwarding port %d: %w", port, err)
	}
	return c, nil
}

// dialer returns a dialer that tunnels SPDY over WebSocket. It falls back to plain SPDY if the API server or a proxy does
// not support that.
func (d PodDialer) dialer(namespace, pod string) (httpstream.Dialer, error) {
	at, err := d.url(namespace, pod)
	if err != nil {
		return nil, err
	}
	transport, upgrader, err := spdy.RoundTripperFor(d.Config)
	if err != nil {
		return nil, err
	}
	webSocket, err := portforward.NewSPDYOverWebsocketDialerForStreaming(at, d.Config)
	if err != nil {
		return nil, err
	}
	bare := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, at)
	return portforward.NewFallbackDialerForStreaming(webSocket, bare, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	}), nil
}

func (d PodDialer) url(namespace, pod string) (*url.URL, error) {
	config := rest.CopyConfig(d.Config)
	config.APIPath, config.GroupVersion = "/api", &corev1.SchemeGroupVersion
	config.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	client, err := rest.RESTClientFor(config)
	if err != nil {
		return nil, err
	}
	return client.Post().Resource("pods").Namespace(namespace).Name(pod).SubResource("portforward").URL(), nil
}

// negotiate opens the port-forward connection, and gives up when ctx is done. The dial itself cannot be canceled, so a
// connection that is established later is closed.
func negotiate(ctx context.Context, dialer httpstream.Dialer) (httpstream.Connection, error) {
	type result struct {
		connection httpstream.Connection
		err        error
	}
	done := make(chan result)
	go func() {
		connection, _, err := dialer.Dial(portforward.PortForwardProtocolV1Name)
		select {
		case done <- result{connection, err}:
		case <-ctx.Done():
			if err == nil {
				_ = connection.Close()
			}
		}
	}()
	select {
	case r := <-done:
		return r.connection, r.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// open creates the error stream and the data stream of a port forward, and returns them as a net.Conn.
func open(connection httpstream.Connection, to addr, port int) (net.Conn, error) {
	headers := http.Header{}
	headers.Set(corev1.StreamType, corev1.StreamTypeError)
	headers.Set(corev1.PortHeader, strconv.Itoa(port))
	headers.Set(corev1.PortForwardRequestIDHeader, "0")
	errorStream, err := connection.CreateStream(headers)
	if err != nil {
		return nil, err
	}
	// Close the writing side: the client only reads from the error stream.
	_ = errorStream.Close()
	headers.Set(corev1.StreamType, corev1.StreamTypeData)
	data, err := connection.CreateStream(headers)
	if err != nil {
		return nil, err
	}
	c := &conn{Stream: data, connection: connection, to: to, kubeletErr: make(chan error, 1)}
	go func() {
		text, _ := io.ReadAll(io.LimitReader(errorStream, 4096))
		if reason := strings.TrimSpace(string(text)); reason != "" {
			c.kubeletErr <- errors.New(reason)
		}
		close(c.kubeletErr)
	}()
	return c, nil
}

// conn adapts the data stream of a port forward to net.Conn.
type conn struct {
	httpstream.Stream
	connection httpstream.Connection
	to         addr
	kubeletErr chan error // receives the kubelet's error, if it sends one
}

// kubeletErrWait is how long Read waits for the kubelet's error message after the data stream has ended.
const kubeletErrWait = 500 * time.Millisecond

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Stream.Read(p)
	if err != nil && n == 0 {
		select {
		case reason := <-c.kubeletErr:
			if reason != nil {
				return 0, reason
			}
		case <-time.After(kubeletErrWait):
		}
	}
	return n, err
}

func (c *conn) Close() error {
	_ = c.Reset()
	return c.connection.Close()
}

func (c *conn) LocalAddr() net.Addr  { return addr("here") }
func (c *conn) RemoteAddr() net.Addr { return c.to }

// SetDeadline always fails, because port forwards do not support deadlines. Callers use a context or WithDeadlines instead.
func (c *conn) SetDeadline(time.Time) error      { return os.ErrNoDeadline }
func (c *conn) SetReadDeadline(time.Time) error  { return os.ErrNoDeadline }
func (c *conn) SetWriteDeadline(time.Time) error { return os.ErrNoDeadline }

type addr string

func (addr) Network() string  { return "pod" }
func (a addr) String() string { return string(a) }
