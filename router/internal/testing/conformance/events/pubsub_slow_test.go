package events_test

import (
	"bytes"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// A publisher is slowed to the pace of a slow subscriber on any replica. The subscriber loses no event and is not disconnected.
func TestPublisherKeepsTheSubscribersPace(t *testing.T) {
	t.Parallel()
	limit := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.OutboundSoft, c.Limits.OutboundHard = new(resource.MustParse("256Ki")), new(resource.MustParse("16Mi"))
		c.Limits.MessageSize = new(resource.MustParse("1Mi"))
	}
	routertest.Everywhere(t, routertest.Config{Configure: limit}, func(t *testing.T, c *routertest.Cluster) {
		const events, size = 600, 64 << 10
		subscriber, publisher := c.Join(1), c.Join(0)
		all := make(chan struct{})
		got := 0
		if _, err := subscriber.Subscribe("com.example.topic", func(*wamptest.Message) {
			if got++; got%30 == 0 {
				time.Sleep(30 * time.Millisecond) // Simulate a slow subscriber.
			}
			if got == events {
				close(all)
			}
		}); err != nil {
			t.Fatal(err)
		}
		blob := bytes.Repeat([]byte{1}, size)
		for range events {
			if err := publisher.Tell("com.example.topic", blob); err != nil {
				t.Fatal(err)
			}
		}
		select {
		case <-all:
		case <-time.After(suite.Patience):
			t.Errorf("only %d of %d events arrived", got, events)
		}
	})
}

// Each HTTP request is a separate publisher, but together they are slowed to the subscriber's pace.
func TestHTTPPublicationsKeepTheSubscribersPace(t *testing.T) {
	t.Parallel()
	limit := func(_ int, c *v1alpha1.RouterConfiguration) {
		c.Limits.OutboundSoft = new(resource.MustParse("256Ki"))
		c.Limits.OutboundHard = new(resource.MustParse("5Mi"))
		c.Limits.MessageSize = new(resource.MustParse("1Mi"))
	}
	documents := routertest.OpenRealm + "  http: {}\n"
	routertest.Everywhere(t, routertest.Config{Documents: documents, Configure: limit}, func(t *testing.T, c *routertest.Cluster) {
		const events = 400
		var got atomic.Int32
		subscribeTo(t, c.Join(1), "com.example.topic", func(*wamptest.Message) {
			time.Sleep(10 * time.Millisecond)
			got.Add(1)
		})
		client := c.HTTP()
		url := "http://" + c.Address(0) + "/" + routertest.Realm + "/publish/com.example.topic"
		body := `["` + strings.Repeat("x", 30_000) + `"]`
		for range events {
			response, err := client.Post(url, "application/json", strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			_ = response.Body.Close()
			if response.StatusCode >= 300 {
				t.Fatalf("publishing by HTTP returned %s, want a 2xx status", response.Status)
			}
		}
		c.Eventually("all events have arrived", func() bool { return got.Load() == events })
	})
}
