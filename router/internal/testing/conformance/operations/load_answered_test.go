package operations_test

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
)

func TestLoadCountsAnsweredCalls(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("invoke: random"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		callee, box, _ := suite.Taker(t, dev, 0, "random")
		caller := suite.Join(t, dev, 1)
		answer := caller.StartCall(suite.URI)
		callee.Yield(box.Next(t))
		if _, err := caller.Await(answer); err != nil {
			t.Fatal(err)
		}
		suite.Eventually(t, "one answered call", func() bool {
			var answered uint64
			for _, r := range dev.Routers {
				answered += suite.Inspect[v1alpha1.RouterLoad](t, r, "/v1/load").Procedures[0].Answered
			}
			return answered == 1
		})
	})
}
