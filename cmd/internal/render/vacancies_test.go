package render

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

func TestVacancyIsANoticeThatPassesTheCheck(t *testing.T) {
	c := healthy()
	c.Problems = map[string]*view.Problems{"demo-0": {MissingCallees: []view.MissingCallee{{Realm: "realm1", Service: "shop/nightly"}}}}
	status := NewStatus(c, now)
	if status.NeedsAttention || len(status.Notices) != 1 || !strings.Contains(status.Notices[0].Text, "scalesToZero") {
		t.Errorf("NeedsAttention is %t, with the notices %+v; want false and one notice about scalesToZero", status.NeedsAttention, status.Notices)
	}
}
