package httpserve

import "testing"

func TestHostAllowed(t *testing.T) {
	for header, want := range map[string]bool{
		"localhost": true, "localhost:8081": true, "127.0.0.1:8081": true, "[::1]": true, "[::1]:8081": true,
		"": false, "example.com": false, "localhost.example.com:8081": false, "127.0.0.1.example.com": false,
	} {
		if got := HostAllowed(header); got != want {
			t.Errorf("HostAllowed(%q) = %t, want %t", header, got, want)
		}
	}
}
