// Package webhooksig computes the signatures of Standard Webhooks (https://www.standardwebhooks.com).
package webhooksig

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// Sign returns the value of the header Webhook-Signature. A secret is a key in base64, with or without
// whsec_ before it. Any other secret is the key itself.
func Sign(secret []byte, id, timestamp string, body []byte) string {
	if key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(string(secret), "whsec_")); err == nil {
		secret = key
	}
	h := hmac.New(sha256.New, secret)
	h.Write([]byte(id + "." + timestamp + "."))
	h.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(h.Sum(nil))
}
