package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// This file computes the signatures of Standard Webhooks (https://www.standardwebhooks.com).

const secretPrefix = "whsec_"

// SignWebhook returns the value of the header Webhook-Signature, with a signature for each key of the secret.
func SignWebhook(secret []byte, id, timestamp string, body []byte) string {
	var signatures []string
	for _, key := range keys(string(secret)) {
		h := hmac.New(sha256.New, key)
		h.Write([]byte(id + "." + timestamp + "."))
		h.Write(body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(h.Sum(nil)))
	}
	return strings.Join(signatures, " ")
}

// VerifyWebhook reports whether the header Webhook-Signature has a signature by a key of the secret.
func VerifyWebhook(secret []byte, id, timestamp string, body []byte, header string) bool {
	for want := range strings.FieldsSeq(SignWebhook(secret, id, timestamp, body)) {
		for got := range strings.FieldsSeq(header) {
			if hmac.Equal([]byte(got), []byte(want)) {
				return true
			}
		}
	}
	return false
}

// keys returns the HMAC keys in a secret. During a key rotation the secret lists several, each as "whsec_" plus base64 with
// optional padding. A single key may lack the prefix. A secret in any other form is itself the key.
func keys(secret string) (all [][]byte) {
	fields := strings.Fields(secret)
	for _, field := range fields {
		text, prefixed := strings.CutPrefix(field, secretPrefix)
		if key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "=")); prefixed && err == nil && len(key) > 0 {
			all = append(all, key)
		}
	}
	if len(all) > 0 && len(all) == len(fields) {
		return all
	}
	if key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, secretPrefix)); err == nil {
		return [][]byte{key}
	}
	return [][]byte{[]byte(secret)}
}
