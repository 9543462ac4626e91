package registry

import (
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
)

// ForgetRealm frees a realm's interned name, and its pattern indexes if they are empty. Only the table's single writer, the
// state machine of package control, may call it.
func (t *Table) ForgetRealm(name string) {
	delete(t.realms, name)
	dropIfEmpty[*Procedure](&t.patterns, name)
	dropIfEmpty[*Topic](&t.Topics.patterns, name)
}

func dropIfEmpty[V any](byRealm *sync.Map, realm string) {
	if index, ok := byRealm.Load(realm); ok && index.(*pattern.Index[V]).Empty() {
		byRealm.Delete(realm)
	}
}
