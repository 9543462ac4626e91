package dialing

import "testing"

func TestOnlyATokenWithoutAnAuthIDLosesItsMark(t *testing.T) {
	for _, test := range []struct{ authID, ticket, want string }{
		{"", "\ufeffeyJh.e30.c2ln", "eyJh.e30.c2ln"},
		{"ann", "\ufeffeyJh.e30.c2ln", "\ufeffeyJh.e30.c2ln"},
		{"", "\ufeffsesame", "\ufeffsesame"},
	} {
		if got := TrimJWT(test.authID, test.ticket); got != test.want {
			t.Errorf("TrimJWT(%q, %q) = %q, want %q", test.authID, test.ticket, got, test.want)
		}
	}
}
