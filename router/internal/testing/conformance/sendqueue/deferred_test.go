package sendqueue_test

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var (
	// beyondBound is a string too large for a link's reader to convert or compress inline.
	beyondBound = strings.Repeat("x", backlog.MaxLinkEncodeBytes+1)
	// growing is a string that fits the limited client's size limit in MessagePack, but exceeds it in JSON.
	growing = strings.Repeat("\x01", backlog.MaxLinkEncodeBytes+1)
)

// clientKind describes how the receiver connects. The other clients always use MessagePack.
type clientKind struct {
	format wamp.Format
	scheme string
	config transport.Config
	hello  map[string]any
}

var (
	converting  = clientKind{format: wamp.JSON, scheme: "ws"}
	compressing = clientKind{format: wamp.MessagePack, scheme: "ws", config: transport.Config{Compression: &transport.Compression{}}}
	// takingOver compresses with context takeover, so that it shares no compressed event with other clients.
	takingOver = clientKind{format: wamp.MessagePack, scheme: "ws", config: transport.Config{Compression: &transport.Compression{ContextTakeover: true}}}
	limited    = clientKind{format: wamp.JSON, scheme: "tcp", config: transport.Config{MaxMessage: 64 << 10}}
)

// linkFixture is a cluster of two routers, with a sender at the first and a receiver at the second.
type linkFixture struct {
	*routertest.Cluster
	t                *testing.T
	sender, receiver *wamptest.Client

	mu       sync.Mutex
	received []string
}

func withLinkFixture(t *testing.T, kind clientKind, test func(t *testing.T, l *linkFixture)) {
	t.Helper()
	cfg := routertest.Config{
		Replicas:  2,
		Documents: routertest.OpenRealm + "  http: {}\n  eventHistory:\n    - {uri: stored}\n",
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.WebSocket.Compression = &v1alpha1.CompressionOptions{ContextTakeover: true, Level: 1}
			c.Limits.MessageSize = new(resource.MustParse("1Mi"))
			c.Limits.OutboundSoft = new(resource.MustParse("256Ki"))
			c.Limits.OutboundHard = new(resource.MustParse("4Mi"))
			c.Limits.Memory = new(resource.MustParse("32Mi"))
		},
	}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		l := &linkFixture{Cluster: c, t: t, sender: c.Join(0)}
		l.receiver = l.join(kind)
		neighbor := c.Join(1)
		l.register(neighbor, "neighbor", nil, func(m *wamptest.Message) { neighbor.Yield(m) })
		test(t, l)
	})
}

func (l *linkFixture) join(kind clientKind) *wamptest.Client {
	dialer := transport.Dialer{Config: kind.config, NetDial: l.NetDial}
	url := kind.scheme + "://" + l.Address(1)
	if kind.scheme == "ws" {
		url += "/ws"
	}
	conn, err := dialer.Dial(l.t.Context(), url, kind.format)
	must.Succeed(l.t, err)
	l.t.Cleanup(func() {
		conn.Abort()
		<-conn.Done()
	})
	client, err := wamptest.Enter(l.t, conn, wamptest.HelloWith(routertest.Realm, kind.format, kind.hello), nil)
	must.Succeed(l.t, err)
	client.On(wamp.Interrupt, l.note)
	return client
}

func (l *linkFixture) register(callee *wamptest.Client, uri string, options map[string]any, handle func(*wamptest.Message)) {
	_, err := callee.Register(uri, options, handle)
	must.Succeed(l.t, err)
}

func (l *linkFixture) subscribe(subscriber *wamptest.Client, topic string, options map[string]any) {
	_, err := subscriber.SubscribeWith(topic, options, l.note)
	must.Succeed(l.t, err)
}

// echo is the receiver's handler. It records an invocation, and answers the last piece of a call with its first argument.
func (l *linkFixture) echo(m *wamptest.Message) {
	l.note(m)
	if wamptest.Details(m)["progress"] != true {
		l.receiver.Yield(m, m.Args[0])
	}
}

// fetch makes the receiver call a procedure of the sender.
func (l *linkFixture) fetch(answer func(*wamptest.Message)) {
	l.register(l.sender, "fetch", nil, answer)
	_, final := l.receiver.StartOptions("fetch", map[string]any{"receive_progress": true}, l.note)
	go func() {
		select {
		case m := <-final:
			l.note(m)
		case <-l.t.Context().Done():
		}
	}()
}

// stream returns a handler for the sender. The handler yields the progressive results "a" and "b", padded with a and b, and then the
// final result "c".
func (l *linkFixture) stream(a, b string) func(*wamptest.Message) {
	return func(m *wamptest.Message) {
		l.sender.YieldOptions(m, map[string]any{"progress": true}, "a", a)
		l.sender.YieldOptions(m, map[string]any{"progress": true}, "b", b)
		l.sender.Yield(m, "c")
	}
}

// note records a short label for a message: its notice, its error URI or its first argument. Invocations and interrupts are prefixed
// with their request id.
func (l *linkFixture) note(m *wamptest.Message) {
	notice := wamptest.Details(m)["_notice"]
	switch {
	case notice == "start":
	case notice != nil:
		l.record(fmt.Sprint(notice))
	case m.Type == wamp.Error:
		l.record(m.URI)
	case m.Type == wamp.Interrupt:
		l.record(fmt.Sprintf("%d:interrupt", m.Request))
	case m.Type == wamp.Invocation:
		l.record(fmt.Sprintf("%d:%v", m.Request, m.Args[0]))
	default:
		l.record(fmt.Sprint(m.Args[0]))
	}
}

func (l *linkFixture) record(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.received = append(l.received, text)
}

// take waits in virtual time until the routers are idle, and returns the labels that were recorded since the last call.
func (l *linkFixture) take() []string {
	time.Sleep(200 * time.Millisecond)
	l.mu.Lock()
	defer l.mu.Unlock()
	received := l.received
	l.received = nil
	return received
}

func (l *linkFixture) expect(want ...string) {
	l.t.Helper()
	if got := l.take(); !slices.Equal(got, want) {
		l.t.Errorf("received %q, want %q", got, want)
	}
}

func (l *linkFixture) expectAnswer(answer <-chan *wamptest.Message, want string) {
	l.t.Helper()
	m, err := l.sender.Await(answer)
	got := wamptest.URI(err)
	if err == nil {
		got = fmt.Sprint(m.Args[0])
	}
	if got != want {
		l.t.Errorf("the answer is %q, want %q", got, want)
	}
}

// expectFreeLink checks that the link is not blocked, by making a call across it between two other clients.
func (l *linkFixture) expectFreeLink() {
	l.t.Helper()
	_, err := l.Join(0).Call("neighbor")
	must.Succeed(l.t, err)
}

// linkLoad is a kind of traffic across the link: a message with the given padding, usually followed by small messages.
type linkLoad struct {
	send func(l *linkFixture, padding string)
	// delivered lists the labels that the receiver normally records. refused lists the labels if the padded message is refused.
	delivered, refused []string
}

func callLoad(options map[string]any) linkLoad {
	return linkLoad{func(l *linkFixture, padding string) {
		l.register(l.receiver, "echo", options, l.echo)
		l.sender.StartCall("echo", "a", padding)
		l.sender.StartCall("echo", "b")
	}, []string{"1:a", "2:b"}, []string{"1:b"}}
}

func eventLoad(topic string, options map[string]any, refused ...string) linkLoad {
	return linkLoad{func(l *linkFixture, padding string) {
		l.subscribe(l.receiver, topic, options)
		l.Join(1).Listen(topic, options) // a second subscriber makes the broker share one encoding of the event
		must.Succeed(l.t, l.sender.Tell(topic, "a", padding))
		must.Succeed(l.t, l.sender.Tell(topic, "b"))
	}, []string{"a", "b"}, refused}
}

var linkLoads = map[string]linkLoad{
	"call":     callLoad(nil),
	"rotation": callLoad(map[string]any{"invoke": "roundrobin"}),
	"options": {func(l *linkFixture, padding string) {
		l.register(l.receiver, "echo", map[string]any{"match": "prefix"}, l.echo)
		l.sender.StartOptions("echo", map[string]any{"_custom": padding}, nil, "a")
	}, []string{"1:a"}, nil},
	"progressive call": {func(l *linkFixture, padding string) {
		l.register(l.receiver, "echo", nil, l.echo)
		request, _ := l.sender.StartOptions("echo", map[string]any{"progress": true}, nil, "a", padding)
		l.sender.More(request, "echo", true, "b")
	}, []string{"1:a", "1:b"}, nil},
	"further piece": {func(l *linkFixture, padding string) {
		l.register(l.receiver, "echo", nil, l.echo)
		request, _ := l.sender.StartOptions("echo", map[string]any{"progress": true}, nil, "first")
		l.expect("1:first")
		l.sender.More(request, "echo", false, "a", padding)
		l.sender.More(request, "echo", true, "b")
	}, []string{"1:a", "1:b"}, []string{"1:interrupt"}},
	"result": {func(l *linkFixture, padding string) {
		l.fetch(func(m *wamptest.Message) { l.sender.Yield(m, "a", padding) })
	}, []string{"a"}, []string{wamp.ErrPayloadSizeExceeded}},
	"error": {func(l *linkFixture, padding string) {
		l.fetch(func(m *wamptest.Message) { l.sender.Fail(m, "app.error", padding) })
	}, []string{"app.error"}, []string{wamp.ErrPayloadSizeExceeded}},
	"progressive results": {func(l *linkFixture, padding string) {
		l.fetch(l.stream(padding, ""))
	}, []string{"a", "b", "c"}, []string{wamp.ErrPayloadSizeExceeded}},
	"event":    eventLoad("news", nil, "b"),
	"pattern":  eventLoad("news", map[string]any{"match": "prefix"}, "b"),
	"follower": eventLoad("stored", map[string]any{"_position": ""}, "gap", "b"),
}

// largeCalls names the linkLoads whose padding is in the first message of a call.
var largeCalls = []string{"call", "rotation", "options", "progressive call"}

// A link's reader converts and compresses only small messages itself. The test blocks the background encoders, so any message that
// still arrives was encoded by the reader.
func TestLinkReaderEncodesOnlySmallMessages(t *testing.T) {
	for work, kind := range map[string]clientKind{"conversion": converting, "compression": compressing} {
		for name, load := range linkLoads {
			t.Run(work+"/small "+name, func(t *testing.T) {
				withLinkFixture(t, kind, func(t *testing.T, l *linkFixture) {
					defer holdEncoders(t)()
					load.send(l, beyondBound[:backlog.MaxLinkEncodeBytes/2])
					l.expect(load.delivered...)
				})
			})
			if work == "conversion" && slices.Contains(largeCalls, name) {
				continue // large calls are converted at once; see TestCallsDoNotQueueForConversion
			}
			t.Run(work+"/large "+name, func(t *testing.T) {
				withLinkFixture(t, kind, func(t *testing.T, l *linkFixture) {
					release := holdEncoders(t)
					load.send(l, beyondBound)
					l.expect()
					l.expectFreeLink()
					release()
					l.expect(load.delivered...)
				})
			})
		}
	}
}

func TestCallsDoNotQueueForConversion(t *testing.T) {
	for _, name := range largeCalls {
		t.Run(name, func(t *testing.T) {
			withLinkFixture(t, converting, func(t *testing.T, l *linkFixture) {
				defer holdEncoders(t)()
				linkLoads[name].send(l, beyondBound)
				l.expect(linkLoads[name].delivered...)
			})
		})
	}
}

func TestSmallCallDoesNotWaitForTheConversionOfOtherCalls(t *testing.T) {
	for router := range 2 {
		t.Run(fmt.Sprint("large calls from router ", router), func(t *testing.T) {
			withLinkFixture(t, converting, func(t *testing.T, l *linkFixture) {
				l.register(l.receiver, "echo", nil, l.echo)
				defer holdEncoders(t)()
				l.Join(router).StartCall("echo", "large", strings.Repeat("x", 300<<10))
				l.take()
				l.expectAnswer(l.Join(1).StartCall("echo", "small"), "small")
			})
		})
	}
}

func TestLinkReaderCompressesAnEventForFewSubscribers(t *testing.T) {
	const subscribers, most = 40, 8
	for topic, options := range map[string]map[string]any{"news": nil, "stored": {"_position": ""}} {
		withLinkFixture(t, takingOver, func(t *testing.T, l *linkFixture) {
			for range subscribers {
				l.subscribe(l.join(takingOver), topic, options)
			}
			release := holdEncoders(t)
			must.Succeed(l.t, l.sender.Tell(topic, "a", beyondBound[:600]))
			byReader := len(l.take())
			l.expectFreeLink()
			release()
			if later := len(l.take()); byReader > most || byReader+later != subscribers {
				t.Errorf("%s: the reader compressed %d events, and sessions %d, want at most %d by the reader and %d in total",
					topic, byReader, later, most, subscribers)
			}
		})
	}
}

// The reader's allowance for compression suffices for any number of subscribers, since they share the compressed event.
func TestEventIsCompressedOnceForAllSubscribers(t *testing.T) {
	const subscribers = 10
	for topic, options := range map[string]map[string]any{"news": nil, "stored": {"_position": ""}} {
		withLinkFixture(t, compressing, func(t *testing.T, l *linkFixture) {
			for range subscribers {
				l.subscribe(l.join(compressing), topic, options)
			}
			release := holdEncoders(t)
			must.Succeed(l.t, l.sender.Tell(topic, "a", beyondBound[:600]))
			l.expect(slices.Repeat([]string{"a"}, subscribers)...)

			// These events wait in the subscribers' queues while the sender reuses its buffers.
			must.Succeed(l.t, l.sender.Tell(topic, "b", beyondBound))
			must.Succeed(l.t, l.sender.Tell(topic, "c", beyondBound))
			l.expect()
			release()
			want := slices.Sorted(slices.Values(slices.Repeat([]string{"b", "c"}, subscribers)))
			if got := slices.Sorted(slices.Values(l.take())); !slices.Equal(got, want) {
				t.Errorf("%s: received %q, want %q", topic, got, want)
			}
		})
	}
}

func TestLinkReaderConvertsNoLargeAnswerForHTTP(t *testing.T) {
	for _, query := range []string{"", "?stream=true"} {
		withLinkFixture(t, converting, func(t *testing.T, l *linkFixture) {
			answer := l.stream(beyondBound, "")
			if query == "" {
				answer = func(m *wamptest.Message) { l.sender.Yield(m, beyondBound, "c") }
			}
			l.register(l.sender, "fetch", nil, answer)
			release := holdEncoders(t)
			go func() {
				response, err := l.HTTP().Post("http://"+l.Address(1)+"/realm1/call/fetch"+query, "application/json", strings.NewReader("{}"))
				if err != nil {
					l.record(err.Error())
					return
				}
				defer response.Body.Close()
				body, _ := io.ReadAll(response.Body)
				_, rest, _ := strings.Cut(string(body), beyondBound)
				if response.StatusCode == http.StatusOK && strings.Contains(rest, `"c"`) {
					l.record("complete")
				}
			}()
			l.expect()
			l.expectFreeLink()
			release()
			l.expect("complete")
		})
	}
}

// A message that turns out too large in a deferred conversion has the same effect as one that is refused at once.
func TestDeferredRefusal(t *testing.T) {
	for when, padding := range map[string]string{"at once": growing[:12<<10], "later": growing} {
		for name, load := range linkLoads {
			t.Run(when+"/"+name, func(t *testing.T) {
				withLinkFixture(t, limited, func(t *testing.T, l *linkFixture) {
					release := holdEncoders(t)
					load.send(l, padding)
					time.Sleep(time.Second)
					release()
					l.expect(load.refused...)
					metrics := l.Metrics(1)
					if ok := metrics.Sum("calls_total", `result="ok"`); ok != 0 {
						t.Errorf("%v refused answers count as results, want 0", ok)
					}
				})
			})
		}
	}
}

func TestDeferredRefusalInterruptsAStream(t *testing.T) {
	withLinkFixture(t, limited, func(_ *testing.T, l *linkFixture) {
		interrupts := make(chan *wamptest.Message, 1)
		l.sender.On(wamp.Interrupt, func(m *wamptest.Message) { interrupts <- m })
		l.fetch(func(m *wamptest.Message) { l.sender.YieldOptions(m, map[string]any{"progress": true}, growing) })
		l.expect(wamp.ErrPayloadSizeExceeded)
		wamptest.Receive(l.t, interrupts)
	})
}

func TestDeferredRefusalLeavesNoGapInInvocationIDs(t *testing.T) {
	withLinkFixture(t, limited, func(t *testing.T, l *linkFixture) {
		l.register(l.receiver, "echo", nil, l.echo)
		l.register(l.receiver, "hang", nil, l.note)
		l.register(l.receiver, "fail", nil, func(m *wamptest.Message) { l.receiver.Fail(m, "app.error") })
		oldest, _ := l.sender.StartOptions("hang", nil, nil, "oldest")
		l.expect("1:oldest")
		l.subscribe(l.receiver, "news", nil)

		release := holdEncoders(t)
		must.Succeed(l.t, l.sender.Tell("news", "event", beyondBound)) // the calls queue behind this event
		refused := l.sender.StartCall("echo", "refused", growing)
		a := l.sender.StartCall("echo", "a", beyondBound)
		canceled, _ := l.sender.StartOptions("hang", nil, nil, "canceled", growing)
		l.sender.Cancel(canceled, nil)
		b, _ := l.sender.StartOptions("hang", nil, nil, "b")
		l.sender.Cancel(oldest, nil)
		l.expect()
		release()
		l.expect("event", "2:a", "3:b", "1:interrupt")
		l.expectAnswer(refused, wamp.ErrPayloadSizeExceeded)
		l.expectAnswer(a, "a")

		l.sender.Cancel(b, nil)
		l.expectAnswer(l.sender.StartCall("echo", "c"), "c")
		l.expectAnswer(l.sender.StartCall("fail"), "app.error")
		l.expect("3:interrupt", "4:c")
	})
}

func TestTooDeepResultInterruptsItsOwnCallAfterASkippedID(t *testing.T) {
	deep := wamp.Payload{Format: wamp.JSON, Args: []byte(strings.Repeat("[", 200) + strings.Repeat("]", 200))}
	progress := wamp.MustDict(wamp.JSON, map[string]any{"progress": true})
	withLinkFixture(t, limited, func(t *testing.T, l *linkFixture) {
		l.register(l.receiver, "hang", nil, l.note)
		l.expectAnswer(l.sender.StartCall("hang", "refused", growing), wamp.ErrPayloadSizeExceeded)
		l.sender.StartCall("hang", "healthy")
		_, answer := l.sender.StartOptions("hang", map[string]any{"receive_progress": true}, l.note, "deep")
		l.expect("1:healthy", "2:deep")

		must.Succeed(l.t, l.receiver.Send(&wamp.Message{Type: wamp.Yield, Request: 2, Dict: progress, Payload: deep}))
		l.expect("2:interrupt")
		l.expectAnswer(answer, wamp.ErrInvalidArgument)
	})
}

func TestDeferredCallsFillTheirCallee(t *testing.T) {
	withLinkFixture(t, compressing, func(t *testing.T, l *linkFixture) {
		l.register(l.receiver, "echo", nil, l.echo)
		release := holdEncoders(t)
		var want []string
		for i := 1; i <= 100; i++ {
			l.sender.StartCall("echo", i, beyondBound)
			want = append(want, fmt.Sprintf("%d:%d", i, i))
		}
		l.expect()
		l.expectFreeLink()
		if used := l.Metrics(1).Sum("client_memory_bytes"); used > 1280<<10 {
			t.Errorf("the callee's router holds %v bytes, far above an eighth of outboundHard", used)
		}
		release()
		time.Sleep(time.Second)
		l.expect(want...)
	})
}

func TestBurstOfDeferredCallsKeepsItsOrderAndOutlivesItsCaller(t *testing.T) {
	for _, kind := range []clientKind{converting, compressing} {
		withLinkFixture(t, kind, func(t *testing.T, l *linkFixture) {
			l.register(l.receiver, "echo", nil, l.note)
			l.receiver.On(wamp.Interrupt, func(*wamptest.Message) {})
			l.subscribe(l.receiver, "news", nil)
			release := holdEncoders(t)
			must.Succeed(l.t, l.sender.Tell("news", "first", beyondBound))
			for range 5 {
				l.sender.StartCall("echo", "part", strings.Repeat("x", 100<<10)) // the five calls add up to twice outboundSoft
			}
			must.Succeed(l.t, l.sender.Tell("news", "done"))
			l.expect()
			l.expectFreeLink()
			l.sender.Kill()
			l.expect()
			release()
			l.expect("first", "1:part", "2:part", "3:part", "4:part", "5:part", "done")
		})
	}
}

func TestCallsBeyondABurstWaitForTheEncoderAndKeepTheirOrder(t *testing.T) {
	for router := range 2 {
		t.Run(fmt.Sprint("caller at router ", router), func(t *testing.T) {
			withLinkFixture(t, compressing, func(t *testing.T, l *linkFixture) {
				l.register(l.receiver, "echo", nil, l.note)
				l.subscribe(l.receiver, "news", nil)
				caller := l.Join(router)
				// Zeros compress well, so the client's connection never fills up.
				zeros := make([]float64, 30_000)
				release := holdEncoders(t)
				for range 3 { // two such calls exceed the allowance for a burst, an eighth of outboundHard
					caller.StartCall("echo", "part", zeros)
				}
				must.Succeed(l.t, caller.Tell("news", "done"))
				l.expect()
				release()
				l.expect("1:part", "2:part", "3:part", "done")
			})
		})
	}
}

func TestSmallCallKeepsItsOrderBehindALargeConversion(t *testing.T) {
	withLinkFixture(t, converting, func(t *testing.T, l *linkFixture) {
		l.register(l.receiver, "echo", nil, l.echo)
		l.subscribe(l.receiver, "news", nil)
		release := holdEncoders(t)
		l.fetch(func(m *wamptest.Message) {
			l.sender.YieldOptions(m, map[string]any{"progress": true}, "large", strings.Repeat("x", 300<<10)) // this result exceeds outboundSoft
		})
		l.expect()
		caller := l.Join(0)
		caller.StartCall("echo", "small")
		must.Succeed(l.t, caller.Tell("news", "event"))
		time.Sleep(3 * time.Second)
		release()
		l.expect("large", "1:small", "event")
	})
}

// The link's reader waits when a session's deferred results reach their limit. Refusing an earlier result must not deadlock,
// although it needs the call's lock, which the waiting reader holds.
func TestDeferredResultsStopTheReaderAtTheLimit(t *testing.T) {
	withLinkFixture(t, limited, func(t *testing.T, l *linkFixture) {
		l.register(l.sender, "large", nil, func(m *wamptest.Message) { l.sender.Yield(m, beyondBound) })
		invocations := make(chan *wamptest.Message, 1)
		l.fetch(func(m *wamptest.Message) { invocations <- m })
		stream := wamptest.Receive(t, invocations)
		release := holdEncoders(t)
		l.sender.YieldOptions(stream, map[string]any{"progress": true}, growing)
		var answers []<-chan *wamptest.Message
		for range 40 {
			answers = append(answers, l.receiver.StartCall("large"))
		}
		l.expect()
		for range 55 {
			l.sender.YieldOptions(stream, map[string]any{"progress": true}, "late", beyondBound)
		}
		time.Sleep(50 * time.Millisecond) // keep this short, because beyond the limit the reader still proceeds at 1 MiB a second
		if used := l.Metrics(1).Sum("client_memory_bytes"); used < 1<<20 || used > 1.2*(1<<20) {
			t.Errorf("the copies take %v bytes, want a quarter of outboundHard", used)
		}
		release()
		l.expect(wamp.ErrPayloadSizeExceeded)
		for _, answer := range answers {
			_, err := l.receiver.Await(answer)
			must.Succeed(l.t, err)
		}
		if used := l.Metrics(1).Sum("client_memory_bytes"); used > backlog.MaxLinkEncodeBytes {
			t.Errorf("%v bytes are still taken, want at most MaxLinkEncodeBytes", used)
		}
	})
}

func TestDeferredMessagesPrecedeGoodbye(t *testing.T) {
	ends := map[string]func(l *linkFixture){
		"GOODBYE from the client": func(l *linkFixture) {
			must.Succeed(l.t, l.receiver.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal}))
		},
		"GOODBYE from the router": func(l *linkFixture) { l.sender.StartCall("wamp.session.kill", uint64(l.receiver.ID)) },
	}
	for name, end := range ends {
		t.Run(name, func(t *testing.T) {
			withLinkFixture(t, converting, func(t *testing.T, l *linkFixture) {
				release := holdEncoders(t)
				linkLoads["event"].send(l, beyondBound)
				l.expect()
				end(l)
				time.Sleep(3 * time.Second)
				release()
				l.expect("a", "b")
				if last := l.receiver.End(); last == nil || last.Type != wamp.Goodbye {
					t.Errorf("the session ended with %v, want GOODBYE", last)
				}
			})
		})
	}
}

func TestDeferredCompressionCutsNoRetainedEvents(t *testing.T) {
	withLinkFixture(t, compressing, func(t *testing.T, l *linkFixture) {
		const topics = 40 // uncompressed, this many events exceed outboundSoft
		for i := range topics {
			_, err := l.sender.Publish(fmt.Sprint("state.", i), map[string]any{"retain": true, "acknowledge": true}, i, beyondBound)
			must.Succeed(l.t, err)
		}
		l.expect()
		l.subscribe(l.receiver, "state.", map[string]any{"match": "prefix", "get_retained": true})
		if got := l.take(); len(got) != topics {
			t.Errorf("got %d of %d retained events", len(got), topics)
		}
	})
}

func TestLinkReaderWaitsForNoCompressionOfRetainedEvents(t *testing.T) {
	withLinkFixture(t, compressing, func(t *testing.T, l *linkFixture) {
		var want []string
		for i := range 300 { // more retained events than a session may defer of live events
			_, err := l.sender.Publish(fmt.Sprint("state.", i), map[string]any{"retain": true, "acknowledge": true}, i, beyondBound[:300])
			must.Succeed(l.t, err)
			want = append(want, fmt.Sprint(i))
		}
		l.expect()
		release := holdEncoders(t)
		l.subscribe(l.receiver, "state.", map[string]any{"match": "prefix", "get_retained": true})
		if got := l.take(); len(got) > 0 {
			t.Fatalf("%d events were compressed under the subscription's lock", len(got))
		}
		must.Succeed(l.t, l.sender.Tell("state.0", "live"))
		l.expect()
		l.expectFreeLink()
		release()
		l.expect(append(want, "live")...)
	})
}

// A burst of small deferred events does not make a callee count as full, so a call that follows them stays in order.
func TestDeferredEventsDoNotFillACallee(t *testing.T) {
	withLinkFixture(t, compressing, func(t *testing.T, l *linkFixture) {
		l.register(l.receiver, "echo", nil, l.echo)
		l.subscribe(l.receiver, "news", nil)
		l.subscribe(l.receiver, "end", nil)
		release := holdEncoders(t)
		must.Succeed(l.t, l.sender.Tell("news", "event", beyondBound))
		for range softEventLimit {
			must.Succeed(l.t, l.sender.Tell("news", "event", beyondBound[:300]))
		}
		l.sender.StartCall("echo", "call")
		must.Succeed(l.t, l.sender.Tell("end", "end"))
		time.Sleep(3 * time.Second)
		release()
		l.expect(append(slices.Repeat([]string{"event"}, 1+softEventLimit), "1:call", "end")...)
	})
}

func TestDeferredEventsSlowTheirPublisher(t *testing.T) {
	withLinkFixture(t, compressing, func(t *testing.T, l *linkFixture) {
		l.subscribe(l.receiver, "news", nil)
		defer holdEncoders(t)()
		must.Succeed(l.t, l.sender.Tell("news", "event", beyondBound))
		for range softEventLimit {
			must.Succeed(l.t, l.sender.Tell("news", "event", beyondBound[:300]))
		}
		l.expect()
		began := time.Now()
		for range 2 {
			must.Succeed(l.t, l.sender.Tell("news", "event"))
		}
		_, err := l.sender.Call("neighbor")
		must.Succeed(l.t, err)
		if waited := time.Since(began); waited < fanout.SubscriberWait {
			t.Errorf("the publisher waited for %v of virtual time, want at least %v", waited, fanout.SubscriberWait)
		}
	})
}
