// Package tenants_test tests how much of a router's resources the clients of one realm can use, and what is left for other realms.
package tenants_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestMain(m *testing.M) { suite.Main(m) }

// noisy is the second realm of twoRealms.
const noisy = "noisy"

var twoRealms = routertest.OpenRealm + "---" + strings.ReplaceAll(routertest.OpenRealm, routertest.Realm, noisy)

const smallMemory = 16 << 20

func withSmallMemory(_ int, c *v1alpha1.RouterConfiguration) {
	c.Limits.Memory = resource.NewQuantity(smallMemory, resource.BinarySI)
}

func tryJoin(t *testing.T, c *routertest.Cluster, replica int, realm string) (*wamptest.Client, error) {
	t.Helper()
	return wamptest.Enter(t, c.Dial(replica, wamp.MessagePack), wamptest.Hello(realm, wamp.MessagePack), nil)
}

func join(t *testing.T, c *routertest.Cluster, replica int, realm string) *wamptest.Client {
	t.Helper()
	client, err := tryJoin(t, c, replica, realm)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func ignore(*wamptest.Message) {}

// subscribeUntilRefused subscribes to long URIs until one is refused. It returns the growth of the replica's counted memory,
// and the refusal.
func subscribeUntilRefused(c *routertest.Cluster, replica int, client *wamptest.Client) (counted int, refusal error) {
	before := c.Metrics(replica).Sum("client_memory_bytes")
	for i := 0; refusal == nil; i++ {
		_, refusal = client.Subscribe(fmt.Sprintf("com.news.%d.%s", i, strings.Repeat("x", 4000)), ignore)
	}
	return int(c.Metrics(replica).Sum("client_memory_bytes") - before), refusal
}
