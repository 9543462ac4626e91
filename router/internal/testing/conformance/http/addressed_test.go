package http_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestHTTPNeitherAddressesNorIsAddressed(t *testing.T) {
	t.Parallel()
	suite.Declared(t, "", func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		rewrite(serviceYAML(newHTTPBackend(t), "retries: 0"))
		awaitCallees(t, len(dev.Routers), dev.Routers...)
		caller := suite.Join(t, dev, 0)
		if m, err := caller.Call(wampext.FindCalleesProcedure, suite.URI); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("listing the callees of an HTTP service returned %v, %v, want no_such_procedure", m, err)
		}
		for _, session := range suite.Listed(dev.Routers[0]) {
			_, answer := caller.StartOptions(suite.URI, map[string]any{wampext.CalleeOption: session}, nil)
			suite.Fails(t, caller, answer, wamp.ErrNoAvailableCallee)
		}

		web := suite.NewWeb(t, dev.Routers[0], "realm1")
		for path, fields := range map[string]string{"call/" + suite.URI: "", "call/" + suite.URI + "?stream=true": "", "call": `"procedure": "com.p", `} {
			r := web.Post(path, `{`+fields+`"options": {"x_callee": 1}}`)
			if r.Status != http.StatusBadRequest || !strings.Contains(r.Text, "x_callee is for WAMP clients") {
				t.Errorf("POST %s with x_callee returned %d %s, want 400 that names the option", path, r.Status, r.Text)
			}
		}
	})
}
