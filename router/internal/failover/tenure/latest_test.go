package tenure

import "testing"

func TestRetiredScopesAreBounded(t *testing.T) {
	const excess = 10
	var l Ledger
	for term := range uint64(maxRetiredScopes + excess) {
		l.retire(heldScope{term: term + 1})
	}
	if got := len(l.retiredScopes); got != maxRetiredScopes {
		t.Errorf("the ledger keeps %d retired scopes, want %d", got, maxRetiredScopes)
	}
	if got := l.retiredScopes[0].term; got != excess+1 {
		t.Errorf("the oldest retired scope has term %d, want %d", got, excess+1)
	}
}
