package goclient_test

import (
	"encoding/json"
	"math/big"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestBigIntegersAreDecodedExactly(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		for _, format := range []wamp.Format{wamp.JSON, wamp.CBOR} {
			cfg := virtual(c, 0)
			cfg.Serialization = format
			peer := dial(t, cfg)
			procedure := "com.echo." + format.String()
			register(t, peer, procedure, echo)
			for _, digits := range []string{"18446744073709551616", "20000000000000000001", "-9223372036854775809", strings.Repeat("7", 78)} {
				sent, _ := new(big.Int).SetString(digits, 10)
				result, err := peer.Call(t.Context(), procedure, sent, map[string]any{"Wei": []any{sent}}, sent, sent, []any{sent})
				if err != nil {
					t.Fatal(err)
				}
				var alone big.Int
				var nested struct{ Wei [1]*big.Int }
				var float float64
				var untyped any
				var list [1]any
				if err := result.Decode(&alone, &nested, &float, &untyped, &list); err != nil {
					t.Fatalf("%v: decoding %s: %v", format, digits, err)
				}
				if alone.Cmp(sent) != 0 || nested.Wei[0].Cmp(sent) != 0 {
					t.Errorf("%v: %s became %v and %v, want it unchanged", format, digits, &alone, nested.Wei)
				}
				rounded, _ := sent.Float64()
				if float != rounded || untyped != json.Number(digits) || list[0] != json.Number(digits) {
					t.Errorf("%v: got %v, %#v and %#v, want the float %v and twice all digits", format, float, untyped, list[0], rounded)
				}
			}
		}
	})
}
