package auth

import "testing"

func TestFormsOfSecrets(t *testing.T) {
	t.Parallel()
	// Computed with Python's hmac module.
	const keys, key = "v1,jM+ctCLnCnxzWUBDrc+8M0Vk9OxlB84elu2IqmPhB+k=", "v1,PZ/NkMlNTAuwo7eUSzj+2MvSPuobXrtxD9Jq3rZS73c="
	for secret, want := range map[string]string{
		"whsec_a2V5cw==": keys, "whsec_a2V5cw": keys, "a2V5cw==": keys, "whsec_a2V5\ncw==": keys, "key": key, "whsec_a2V5cw\nwhsec_a2V5": keys + " " + key,
	} {
		if got := SignWebhook([]byte(secret), "m", "1", []byte("{}")); got != want {
			t.Errorf("Sign() with the secret %q = %s, want %s", secret, got, want)
		}
	}
	for header, want := range map[string]bool{key: true, "v1a,AAAA " + keys: true, "v1,AAAA": false, "": false} {
		if VerifyWebhook([]byte("whsec_a2V5cw whsec_a2V5"), "m", "1", []byte("{}"), header) != want {
			t.Errorf("Verify() of the header %q did not return %v", header, want)
		}
	}
}
