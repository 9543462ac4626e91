package calls_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// BenchmarkCallOverOwners measures the cost of keeping calls in order when they take different paths. One caller calls 30 roundrobin
// procedures in turn, whose owners are spread over three replicas. Clients are in the same process.
func BenchmarkCallOverOwners(b *testing.B) {
	const procedures = 30
	for _, inFlight := range []int{1, 16} {
		b.Run(fmt.Sprintf("1x%d", inFlight), func(b *testing.B) {
			dev := suite.Start(b, 3)
			callee := wamptest.Dial(b, suite.RawSocket(dev.Routers[1]), wamp.MessagePack)
			_ = callee.Send(wamptest.HelloWith("realm1", wamp.MessagePack, map[string]any{"roles": wamptest.Roles("callee.call_reroute")}))
			wamptest.Read(b, callee)
			var uris []string
			for i := range procedures {
				uris = append(uris, fmt.Sprintf("com.example.bench.p%d", i))
				_ = callee.Send(&wamp.Message{
					Type: wamp.Register, Request: wamp.ID(i + 1), URI: uris[i], Dict: wamp.MustDict(wamp.MessagePack, map[string]any{"invoke": "roundrobin"}),
				})
				wamptest.Read(b, callee)
			}
			go func() {
				var m wamp.Message
				for {
					frame, err := callee.ReadMessage()
					if err != nil || wamp.Decode(wamp.MessagePack, frame, &m) != nil {
						return
					}
					_ = callee.Send(&wamp.Message{Type: wamp.Yield, Request: m.Request, Payload: m.Payload})
				}
			}()
			caller := wamptest.Dial(b, suite.RawSocket(dev.Routers[0]), wamp.MessagePack)
			_ = caller.Send(wamptest.Hello("realm1", wamp.MessagePack))
			wamptest.Read(b, caller)
			payload := wamp.MustPayload(wamp.MessagePack, []any{"0123456789abcdef"}, nil)
			sent := 0
			send := func() {
				sent++
				_ = caller.Send(&wamp.Message{Type: wamp.Call, Request: wamp.ID(sent), URI: uris[sent%procedures], Payload: payload})
			}
			before := processorTime(b)
			b.ResetTimer()
			for range min(inFlight, b.N) {
				send()
			}
			for range b.N {
				if m := wamptest.Read(b, caller); m.Type != wamp.Result {
					b.Fatalf("the call ended with %v %s, want RESULT", m.Type, m.URI)
				}
				if sent < b.N {
					send()
				}
			}
			b.StopTimer()
			b.ReportMetric(float64(processorTime(b)-before)/float64(b.N), "cpu-ns/op")
		})
	}
}

func processorTime(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
