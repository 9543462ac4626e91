package access_test

import (
	"bufio"
	"crypto/ed25519"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestUnknownTokenKeyReachesTheStateStream(t *testing.T) {
	t.Parallel()
	encode := base64.RawURLEncoding.EncodeToString
	keys := `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"old","x":"` + encode(suite.LoginKey.Public().(ed25519.PublicKey)) + `"}]}`
	token := encode([]byte(`{"alg":"EdDSA","kid":"new"}`)) + "." + encode([]byte(`{"iss":"https://login.example.com","aud":"wamp"}`)) + ".AAAA"
	routertest.Run(t, routertest.Config{Documents: strings.Replace(tokenDocuments, "KEYS", keys, 1)}, func(t *testing.T, c *routertest.Cluster) {
		time.Sleep(5 * time.Second) // wait for the state changes of the startup to end
		operator := c.HTTP()
		operator.Timeout = 3 * time.Second
		stream, err := operator.Do(c.AdminRequest(0, "/v1/state?watch=true"))
		if err != nil {
			t.Fatal(err)
		}
		defer stream.Body.Close()
		if _, err := wamptest.LogIn(t, c.Dial(0, wamp.JSON), "shop", wamptest.WithTicket("", token)); wamptest.URI(err) != wamp.ErrAuthenticationFailed {
			t.Errorf("%v, want a temporary refusal", err)
		}
		for lines := bufio.NewScanner(stream.Body); !strings.Contains(lines.Text(), `"unknownTokenKeys":{"https://login.example.com"`); {
			if !lines.Scan() {
				t.Fatalf("the state stream ended without reporting unknownTokenKeys: %v", lines.Err())
			}
		}
	})
}
