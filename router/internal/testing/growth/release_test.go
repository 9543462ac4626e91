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

// releaseWindow is how long a release is measured at either size, so that both get the same number of the recorder's samples.
const releaseWindow = 15 * time.Second

func hasHeldProcedures(fx *fixture) bool { return fx.heldProcedures > 0 }

// prepareRelease calls all procedures of the service in turn, twice. The operation starts an instance, which gets these calls
// in their order. The network is slow meanwhile, so that the release takes time, and periodic work for each queue shows.
func prepareRelease(fx *fixture) func() {
	var answers []<-chan *wamptest.Message
	for i := range 2 * fx.heldProcedures {
		answers = append(answers, fx.other.StartCall(fmt.Sprintf(heldURIFormat, i%fx.heldProcedures)))
	}
	fx.settle()
	return func() {
		fx.cluster.Net.SetDelay(2*time.Millisecond, 0)
		defer fx.cluster.Net.SetDelay(hop, 0)
		end := time.Now().Add(releaseWindow)
		defer func() { time.Sleep(time.Until(end)) }()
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
