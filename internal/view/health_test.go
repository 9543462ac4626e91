package view

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestDrainedCalleeThatDoesNotRespondIsUnreachable(t *testing.T) {
	for name, c := range map[string]struct {
		callees []v1alpha1.RouterCalleeState
		want    Reason
	}{
		"the drained callee responds": {[]v1alpha1.RouterCalleeState{{Drained: true}, {Unreachable: true}}, CalleesDrained},
		"no callee responds":          {[]v1alpha1.RouterCalleeState{{Drained: true, Unreachable: true}, {Unreachable: true}}, CalleesUnreachable},
		"another callee serves":       {[]v1alpha1.RouterCalleeState{{Drained: true, Unreachable: true}, {}}, ""},
	} {
		if got := JudgeProcedure(&v1alpha1.WampProcedureSpec{}, v1alpha1.InvokeFirst, c.callees).Unavailable; got != c.want {
			t.Errorf("%s: the reason is %q, want %q", name, got, c.want)
		}
	}
}
