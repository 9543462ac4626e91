package http_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// A webhook request with both a token and a signature is verified only by the scheme that its principal declares. GitLab sends
// both headers if a webhook has a secret token and a signing token.
func TestWebhookWithTwoProofs(t *testing.T) {
	t.Parallel()
	const documents = openHTTPRealm + `  principals:
  - {authid: plain, role: all, http: {signatures: [{scheme: GitLab, action: publish, uri: push, secretRef: {name: hook, key: token}}]}}
  - {authid: signer, role: all, http: {signatures: [{scheme: StandardWebhooks, action: publish, uri: push, secretRef: {name: hook, key: signing}}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: hook}, stringData: {token: token, signing: whsec_a2V5}}
`
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		for _, test := range []struct {
			authID, token, key string
			age                time.Duration
			want               int
		}{
			{"signer", "token", "key", 0, http.StatusOK},
			{"signer", "token", "wrong", 0, http.StatusUnauthorized},
			{"signer", "token", "key", time.Hour, http.StatusUnauthorized},
			{"plain", "token", "wrong", time.Hour, http.StatusOK},
			{"plain", "wrong", "key", 0, http.StatusUnauthorized},
		} {
			stamp := time.Now().Add(-test.age).Unix()
			mac := hmac.New(sha256.New, []byte(test.key))
			fmt.Fprintf(mac, "1.%d.{}", stamp)
			reply := virtualWeb(t, c, routertest.Realm).Post("publish/push?webhook="+test.authID, "{}",
				"X-Gitlab-Token: "+test.token, "Webhook-Id: 1", fmt.Sprint("Webhook-Timestamp: ", stamp),
				"Webhook-Signature: v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
			if reply.Status != test.want {
				t.Errorf("%+v: the webhook got %d %s, want %v", test, reply.Status, reply.Text, test.want)
			}
		}
	})
}
