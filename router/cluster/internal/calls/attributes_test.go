//go:build !race

package calls

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/protocol"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestOlderRouterGetsAttributesOnlyIfEveryCalleeMay(t *testing.T) {
	t.Parallel()
	const asks, older = registry.DiscloseCaller, protocol.VersionWithAttributes - 1
	for _, c := range []struct {
		version uint32
		flags   CallFlags
		callees []registry.RegistrationFlags
		want    bool
	}{
		{protocol.VersionWithAttributes, 0, []registry.RegistrationFlags{0, asks}, true},
		{older, 0, []registry.RegistrationFlags{0, asks}, false},
		{older, 0, []registry.RegistrationFlags{asks, 0}, false},
		{older, 0, []registry.RegistrationFlags{asks, asks}, true},
		{older, Disclosed, []registry.RegistrationFlags{0, 0}, true},
	} {
		x, to, link := linkedRouter("a", "b")
		to.Protocol.Store(c.version)
		key := registry.ProcedureKey{Realm: "realm1", URI: "com.example.add"}
		for i, flags := range c.callees {
			x.table.UpdateCallees(x.table.FindOrAdd(key), &registry.Entry{Stamp: uint64(i + 1), Invoke: registry.First, Flags: flags, Member: to}, nil)
		}
		details := wamp.MustDict(wamp.JSON, map[string]any{"caller": 1, contract.CallerAttributes: map[string]any{"tenant": "acme"}})
		x.Call(key.Realm, &Call{URI: key.URI, Caller: &countingCaller{}, Flags: c.flags, Details: details, Payload: wamp.Payload{Format: wamp.JSON}, Order: &Order{}})
		if err := wire.Parse(link.encoded, &link.parsed); err != nil {
			t.Fatal(err)
		}
		sent := link.parsed.Call().Details
		_, hasCaller := sent.Get("caller")
		if _, got := sent.Get(contract.CallerAttributes); got != c.want || !hasCaller {
			t.Errorf("case %+v: details = %s, want the caller, and its attributes only if the case wants them", c, sent.Raw)
		}
	}
}
