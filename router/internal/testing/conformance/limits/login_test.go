package limits_test

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestAuthMethodsAreLimited(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		logIn := func(methods int) error {
			_, err := wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, &wamptest.Login{Methods: slices.Repeat([]string{"anonymous"}, methods)})
			return err
		}
		if err := logIn(64); err != nil {
			t.Errorf("at the limit: %v, want WELCOME", err)
		}
		if err := logIn(65); wamptest.URI(err) != wamp.ErrInvalidArgument || !strings.Contains(err.Error(), "authmethods has more than 64 items") {
			t.Errorf("beyond the limit: %v, want invalid_argument that names the limit", err)
		}
	})
}

// Clients that leave their CHALLENGE unanswered hold no more than an eighth of limits.memory, and keep no usual client out.
func TestLargeLogInsAreCharged(t *testing.T) {
	t.Parallel()
	const memory = 16 << 20
	cfg := routertest.Config{
		Documents: routertest.OpenRealm + "  principals: [{authid: ann, role: all, cryptosign: {publicKeys: [" + annsKey + "]}}]\n",
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Limits.Memory = resource.NewQuantity(memory, resource.BinarySI)
		},
	}
	for name, c := range map[string]struct {
		filler any
		size   int // the least memory that the decoded filler takes
	}{
		"many small dictionaries": {slices.Repeat([]any{map[string]any{"a": map[string]any{"b": 1}}}, 300), 200_000},
		"a long text":             {strings.Repeat("x", 60_000), 120_000},
	} {
		routertest.Run(t, cfg, func(t *testing.T, cluster *routertest.Cluster) {
			hello := wamptest.HelloWith(routertest.Realm, wamp.MessagePack, map[string]any{
				"authid": "ann", "authmethods": []any{"cryptosign"}, "authextra": map[string]any{"pubkey": strings.Trim(annsKey, `"`), "filler": c.filler},
			})
			var challenged []transport.Conn
			for range 2 * memory / 8 / c.size {
				conn := cluster.Dial(0, wamp.MessagePack)
				if err := conn.Send(hello); err != nil {
					t.Fatal(err)
				}
				if answer := wamptest.Read(t, conn); answer.Type == wamp.Challenge {
					challenged = append(challenged, conn)
				} else if answer.URI != wamp.ErrUnavailable {
					t.Fatalf("%s: the answer is %v %s, want CHALLENGE or unavailable", name, answer.Type, answer.URI)
				}
			}
			if held := len(challenged) * c.size; held > memory/8 || held < memory/16 {
				t.Errorf("%s: %d log-ins hold %d bytes, want between %d and %d", name, len(challenged), held, memory/16, memory/8)
			}
			cluster.Join(0)
			for _, conn := range challenged {
				conn.Abort()
			}
			cluster.Eventually("the memory is free", func() bool { return cluster.Metrics().Sum("client_memory_bytes") < 32<<10 })
		})
	}
}

const annsKey = `"d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"`
