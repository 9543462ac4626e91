package goclient_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// refuseHandshake returns a connection to a gateway that answers 503 with the header Retry-After.
func refuseHandshake(retryAfter string) net.Conn {
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		if _, err := http.ReadRequest(bufio.NewReader(far)); err == nil {
			_, _ = fmt.Fprintf(far, "HTTP/1.1 503 Service Unavailable\r\nRetry-After: %s\r\nContent-Length: 0\r\n\r\n", retryAfter)
		}
	}()
	return near
}

func TestRetryAfterDelaysTheNextAttemptOnlyWithTheVariable(t *testing.T) {
	fixed := func(header string) func() string { return func() string { return header } }
	inTwentySeconds := func() string { return time.Now().Add(20 * time.Second).UTC().Format(http.TimeFormat) }
	for name, test := range map[string]struct {
		variable    string
		header      func() string
		least, most time.Duration
	}{
		"seconds":         {"30", fixed("20"), 20 * time.Second, 30 * time.Second},
		"date":            {"30", inTwentySeconds, 19 * time.Second, 30 * time.Second},
		"above the limit": {"30", fixed("99999999999999999999"), 24 * time.Second, 30 * time.Second},
		"invalid":         {"30", fixed("-5"), 0, time.Second},
		"only the option": {"", fixed("20"), 0, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("WAMP_MAX_BACKOFF", test.variable)
			routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
				o := &outage{cluster: c, failure: func(context.Context, string) (net.Conn, error) { return refuseHandshake(test.header()), nil }}
				o.down.Store(true)
				service := o.service(func(cfg *client.Config) { cfg.MaxBackoff = 30 * time.Second }, 0)
				runInBackground(t, service)
				attempts := o.attemptsDuring(40 * time.Second)
				if len(attempts) < 2 {
					t.Fatalf("%d attempts in 40 s, want at least 2", len(attempts))
				}
				if pause := attempts[1].at.Sub(attempts[0].at); pause < test.least || pause > test.most {
					t.Errorf("first pause = %v, want %v to %v", pause, test.least, test.most)
				}
			})
		})
	}
}

func TestRetryAfterDelaysOnlyTheAddressThatSentIt(t *testing.T) {
	t.Setenv("WAMP_MAX_BACKOFF", "30")
	routertest.Run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		o := &outage{cluster: c, failure: func(ctx context.Context, address string) (net.Conn, error) {
			if address == c.Address(0) {
				return refuseHandshake("30"), nil
			}
			return refuseConnection(ctx, address)
		}}
		o.down.Store(true)
		service := o.service(nil, 0, 1)
		runInBackground(t, service)
		counts := map[string]int{}
		for _, attempt := range o.attemptsDuring(23 * time.Second) {
			counts[attempt.address]++
		}
		if counts[c.Address(0)] != 1 || counts[c.Address(1)] < 8 {
			t.Errorf("attempts = %v, want 1 at %s and at least 8 at the other address", counts, c.Address(0))
		}
	})
}

func TestClientsWithTheSameRetryAfterReturnAtDifferentTimes(t *testing.T) {
	t.Setenv("WAMP_MAX_BACKOFF", "30")
	for _, header := range []string{"4", "3600"} {
		routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
			const clients = 30
			o := &outage{cluster: c, failure: func(context.Context, string) (net.Conn, error) { return refuseHandshake(header), nil }}
			o.down.Store(true)
			for range clients {
				runInBackground(t, o.service(nil, 0))
			}
			time.Sleep(time.Second)
			second := o.attemptsDuring(30 * time.Second)[:clients]
			if spread := second[clients-1].at.Sub(second[0].at); spread < time.Second {
				t.Errorf("Retry-After %s: all clients returned within %v, want at least a second", header, spread)
			}
		})
	}
}
