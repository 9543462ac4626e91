package growth

import (
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

const heldURIFormat = "held.p%04d"

// heldProcedures returns a load with a service of size procedures, which has an instance only during prepareRelease.
func heldProcedures(size int) load {
	return load{
		fields: roundRobin, callees: fewCallees, documents: routertest.Service("held", ""),
		background: func(fx *fixture) { fx.heldProcedures = size },
	}
}

// heldPools is like heldProcedures, with a WampProcedure for each procedure. Each first call then takes a round trip of its own.
func heldPools(size int) load {
	var documents strings.Builder
	for i := range size {
		documents.WriteString(routertest.Procedure(fmt.Sprintf(heldURIFormat, i), roundRobin+", enforcement: Override, hold: 1m"))
	}
	l := heldProcedures(size)
	l.documents = documents.String()
	return l
}

func hasHeldProcedures(fx *fixture) bool { return fx.heldProcedures > 0 }

// prepareRelease calls all procedures of the service in turn, twice. The operation starts an instance, which gets these calls
// in their order. The network has the delay of a real one, so that the release takes time, and the polls of its queues count.
func prepareRelease(fx *fixture) func() {
	var answers []<-chan *wamptest.Message
	for i := range 2 * fx.heldProcedures {
		answers = append(answers, fx.other.StartCall(fmt.Sprintf(heldURIFormat, i%fx.heldProcedures)))
	}
	fx.settle()
	return func() {
		fx.cluster.Net.SetDelay(200*time.Microsecond, 0)
		defer fx.cluster.Net.SetDelay(hop, 0)
		instance := fx.cluster.Join(fx.calleeRouter)
		for i := range fx.heldProcedures {
			instance.StartRegister(fmt.Sprintf(heldURIFormat, i), nil, func(m *wamptest.Message) { instance.Yield(m) })
		}
		time.Sleep(time.Second)
		for _, answer := range answers {
			fx.await(call{answer: answer}, "")
		}
		instance.Kill()
		time.Sleep(time.Second)
	}
}
