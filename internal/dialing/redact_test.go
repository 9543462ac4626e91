package dialing

import "testing"

func TestAddress(t *testing.T) {
	for address, want := range map[string]string{
		"ws://ann:sesame@router:8080/ws": "ws://ann:xxxxx@router:8080/ws",
		"ws://ann:se@sa:me@[::1]/ws":     "ws://ann:xxxxx@[::1]/ws",
		"ws://ann:se/sa?m%e@router":      "ws://ann:xxxxx@router",
		"ws://ann:#sesame@router":        "ws://ann:xxxxx@router",
		"ann:sesame@router:8080":         "ann:xxxxx@router:8080",
		"ws://ann:12/same@router":        "ws://ann:xxxxx@router",
		"ws://ann:12?same@router":        "ws://ann:xxxxx@router",
		"ws://ann:12#same@router":        "ws://ann:xxxxx@router",
		"ws://ann:ses":                   "ws://ann:xxxxx",
		"ws://ame@router:8080":           "ws://xxxxx@router:8080",
	} {
		if got := Redact(address); got != want {
			t.Errorf("%s: Address = %s, want %s", address, got, want)
		}
	}
	for _, address := range []string{"", "router:8080", "127.0.0.1:8080", "ws://a b", "ws://router:8080/ws?user=ann@shop", "unix:///run/a@b"} {
		if got := Redact(address); got != address {
			t.Errorf("Address(%q) = %q, want it unchanged", address, got)
		}
	}
}
