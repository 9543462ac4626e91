package limits_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

const realmWithHTTP = routertest.OpenRealm + "  http: {}\n"

func TestSlowChunkedUploadsDelayNoOther(t *testing.T) {
	t.Parallel()
	for _, memory := range []string{"230Mi", "56Mi"} {
		cfg := routertest.Config{
			Documents: realmWithHTTP,
			Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits.Memory = new(resource.MustParse(memory)) },
		}
		routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
			for range 5 {
				slow, err := c.NetDial(t.Context(), "tcp", c.Address(0))
				if err != nil {
					t.Fatal(err)
				}
				defer slow.Close()
				start := `["` + strings.Repeat("x", 40_000)
				_, _ = fmt.Fprintf(slow, "POST /realm1/publish/t HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", len(start), start)
			}
			time.Sleep(time.Second)
			synctest.Wait()
			for _, size := range []int{100_000, 9 << 20} {
				began := time.Now()
				ofUnknownLength := io.MultiReader(strings.NewReader(`["` + strings.Repeat("x", size) + `"]`))
				response, err := c.HTTP().Post("http://"+c.Address(0)+"/realm1/publish/t", "application/json", ofUnknownLength)
				if err != nil {
					t.Fatal(err)
				}
				_ = response.Body.Close()
				if took := time.Since(began); response.StatusCode != http.StatusOK || took > 2*time.Second {
					t.Errorf("memory %s: an upload of %d bytes got %s after %v, want 200 at once", memory, size, response.Status, took)
				}
			}
		})
	}
}

func TestBurstBelowTheRateLimitsRequests(t *testing.T) {
	t.Parallel()
	cfg := routertest.Config{
		Documents: realmWithHTTP,
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Limits.MessagesPerSecond = new(int32(5))
			c.Limits.MessageBurst = new(int32(1))
		},
	}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		web := &suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		for i, want := range []int{http.StatusOK, http.StatusTooManyRequests} {
			if got := web.Post("publish/topic", "[]").Status; got != want {
				t.Errorf("request %d got the status %d, want %d", i, got, want)
			}
		}
	})
}
