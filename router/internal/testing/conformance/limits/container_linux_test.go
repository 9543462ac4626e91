package limits_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/container"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/timegrid"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// containerChild is the environment variable with the cgroup that a router's process joins before it starts.
const containerChild = "ROUTER_TEST_CGROUP"

func init() {
	dir := os.Getenv(containerChild)
	if dir == "" {
		return
	}
	if err := joinCgroup(dir, os.Getpid()); err != nil {
		panic(err)
	}
	_, follow, err := container.BoundMemory()
	if err != nil {
		panic(err)
	}
	go follow(context.Background(), timegrid.New())
}

// containedRouter is a router with default limits in a container. With -flood.cgroup the kernel enforces the container's limit.
// Otherwise only Go's memory limit is set.
type containedRouter struct {
	*suite.Process
	memory    int
	address   string
	bystander *wamptest.Client
	dials     atomic.Uint32
}

func startContained(t *testing.T, memory int, documents string) *containedRouter {
	t.Helper()
	if info, _ := debug.ReadBuildInfo(); slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("the race detector takes memory of its own")
	}
	if *floodCgroup == "" {
		t.Setenv("GOMEMLIMIT", strconv.Itoa(memory/10*9))
	} else {
		t.Setenv(containerChild, newCgroup(t, memory))
	}
	dir := t.TempDir()
	cluster := routerproc.Cluster{
		Name: wamptest.Cluster(t), Host: "127.0.0.1", Replicas: []string{"replica-0"}, Dir: dir, Documents: filepath.Join(dir, "docs.yaml"),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.LongPoll = &v1alpha1.LongPollOptions{}
			c.Limits.KeepAlive = &metav1.Duration{Duration: time.Hour} // the idle clients answer no pings
		},
	}
	must.Succeed(t, os.WriteFile(cluster.Documents, []byte(documents), 0o600))
	written, err := cluster.Write()
	must.Succeed(t, err)
	r := &suite.Process{Address: "tcp://" + written[0].Address, Metrics: "http://" + written[0].Admin + "/metrics", Path: written[0].Configuration}
	r.Start(t)
	suite.Eventually(t, "the router ready", func() bool { return suite.ReadyWith(r.Metrics, 1) })
	return &containedRouter{Process: r, memory: memory, address: written[0].Address, bystander: pair(t, r)}
}

// survive runs load. It fails the test if the router ends or exceeds its container meanwhile, or if a bystander's call fails.
func (r *containedRouter) survive(t *testing.T, what string, load func()) {
	t.Helper()
	over := make(chan struct{})
	go func() {
		defer close(over)
		load()
	}()
	defer func() { <-over }()
	longest := callUntil(t, r.Process, r.bystander, over)
	used := peak(t, r.Process)
	t.Logf("%s: the longest call took %v, and the router has used %d MiB at most", what, longest, used>>20)
	if used > r.memory {
		t.Errorf("%s: the router used %d MiB, want at most %d", what, used>>20, r.memory>>20)
	}
}

// send opens a connection that lasts until the test ends, writes text, and returns the first n bytes of the answer.
func (r *containedRouter) send(t *testing.T, text string, n int) (net.Conn, string) {
	// With a single source address, the kernel would search ever longer for a free port.
	source := &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(1+r.dials.Add(1)%250))}
	nc, err := (&net.Dialer{LocalAddr: source, Timeout: suite.Patience}).Dial("tcp", r.address)
	if err != nil {
		t.Errorf("connecting: %v", err)
		return nil, ""
	}
	t.Cleanup(func() { _ = nc.Close() })
	_ = nc.SetDeadline(time.Now().Add(suite.Patience))
	_, _ = io.WriteString(nc, text)
	answer := make([]byte, n)
	n, _ = io.ReadFull(nc, answer)
	return nc, string(answer[:n])
}

// joinIdle connects a client with a cookie of the given size, which the router keeps. It returns nil if the router refuses.
func (r *containedRouter) joinIdle(t *testing.T, cookie int) net.Conn {
	const hello = `[1,"realm1",{"roles":{"subscriber":{}}}]`
	const switching = "HTTP/1.1 101"
	nc, status := r.send(t, "GET /ws HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"+
		"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: wamp.2.json\r\nCookie: "+strings.Repeat("c", cookie)+"\r\n\r\n", len(switching))
	if nc == nil {
		return nil
	}
	if status != switching {
		if status != "HTTP/1.1 503" && status != "" { // the router explains only some of many simultaneous refusals
			t.Errorf("a client got %q, want the status 101 or 503", status)
		}
		_ = nc.Close()
		return nil
	}
	_, _ = nc.Write(append(frame(wamp.JSON, true, len(hello)), hello...))
	if _, err := bufio.NewReader(nc).ReadString('['); err != nil {
		t.Errorf("an accepted client got no answer to HELLO: %v", err)
	}
	return nc
}

// overfill connects idle clients until ten times as many as fit have tried, and returns those that were admitted.
func (r *containedRouter) overfill(t *testing.T, cookie int) (admitted []net.Conn) {
	var mu sync.Mutex
	var tried atomic.Int64
	r.survive(t, "ten times as many idle clients as fit", func() {
		concurrently(200, func() {
			for done := false; !done && !t.Failed(); {
				nc := r.joinIdle(t, cookie)
				mu.Lock()
				if nc != nil {
					admitted = append(admitted, nc)
				}
				done = tried.Add(1) >= int64(10*max(len(admitted), 100))
				mu.Unlock()
			}
		})
	})
	t.Logf("%d of %d clients were admitted", len(admitted), tried.Load())
	return admitted
}

func concurrently(n int, f func()) {
	var all sync.WaitGroup
	for range n {
		all.Go(f)
	}
	all.Wait()
}

// A router fills most of its container with idle clients, refuses further ones, and admits clients again once some have left.
func TestIdleClientsDoNotExceedTheContainer(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const cookie = 15_000
	r := startContained(t, testrun.ByLevel(64<<20, 64<<20, 512<<20), routertest.OpenRealm)
	admitted := r.overfill(t, cookie)
	const connectionSize = 9 << 10 // an upper bound, without the cookie
	if used := len(admitted) * (cookie + connectionSize); used < r.memory/10*6 {
		t.Errorf("the router admitted only %d clients, which need at most %d of its %d MiB", len(admitted), used>>20, r.memory>>20)
	}
	for _, nc := range admitted[:len(admitted)/2] {
		_ = nc.Close()
	}
	suite.Eventually(t, "a new client is admitted", func() bool { return r.joinIdle(t, cookie) != nil })
}

// Each input takes many times its size if the router builds lists or documents from it without a limit.
func TestInputsThatExpandDoNotExceedTheContainer(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	var documents strings.Builder
	documents.WriteString(realmWithHTTP + "  principals: [{authid: ann, role: all, cryptosign: {publicKeys: [" + annsKey + "]}}]\n")
	for i := range 3000 {
		documents.WriteString(routertest.Procedure(fmt.Sprint("p", i), "invoke: first"))
	}
	r := startContained(t, 512<<20, documents.String())
	const size = 16_000_000
	emptyNames := append(binary.BigEndian.AppendUint32([]byte{0xdd}, size), strings.Repeat("\xa0", size)...)
	asMessagePack := func(prefix string, value []byte) []byte { return append([]byte(prefix), value...) }
	for what, m := range map[string]*wamp.Message{
		"a long audience": {Type: wamp.Publish, URI: "topic", Dict: wamp.Dict{
			Format: wamp.MessagePack, Raw: asMessagePack("\x82\xabacknowledge\xc3\xafeligible_authid", emptyNames),
		}},
		"a long list of roles": {Type: wamp.Call, URI: "wamp.session.count", Payload: wamp.Payload{Format: wamp.MessagePack, Args: asMessagePack("\x91", emptyNames)}},
		"a long URI of a lease": {
			Type: wamp.Call, URI: wampext.LeaseProcedure, Payload: wamp.MustPayload(wamp.MessagePack, []any{strings.Repeat("\x01", size)}, nil),
		},
	} {
		client := wamptest.Join(t, r.Address, "realm1", wamp.MessagePack)
		r.survive(t, what, func() {
			if answer := <-client.Start(m); answer == nil || answer.Type != wamp.Error {
				t.Errorf("%s was not refused with an ERROR", what)
			}
		})
	}
	r.survive(t, "a long-poll batch of separators", func() { r.sendPollBatch(t, strings.Repeat("\x1e", size)) })
	r.survive(t, "readers of openapi.json", func() {
		concurrently(150, func() {
			const want = "HTTP/1.0 200"
			nc, status := r.send(t, "GET /realm1/openapi.json HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n", len(want))
			if status != want && status != "HTTP/1.0 503" {
				t.Errorf("a reader of openapi.json got %q, want the status 200 or 503", status)
				return
			}
			_, _ = io.Copy(io.Discard, nc)
		})
	})
	for what, text := range map[string]string{
		"many authmethods":   rawHello(map[string]any{"authmethods": slices.Repeat([]any{"cryptosign", "", "", "", "", "", "", "", "", ""}, 3000)}),
		"a large authextra":  rawHello(map[string]any{"authmethods": []any{"cryptosign"}}),
		"unfinished headers": "GET /ws HTTP/1.1\r\n" + manyHeaders(2500),
	} {
		r.survive(t, what, func() { concurrently(2000, func() { r.send(t, text, len("HTTP/1.1 431")) }) })
	}
}

// rawHello returns the RawSocket handshake and ann's HELLO with the given details, and an authextra of many small dictionaries.
func rawHello(details map[string]any) string {
	details["authid"] = "ann"
	details["authextra"] = map[string]any{
		"pubkey": strings.Trim(annsKey, `"`), "filler": slices.Repeat([]any{map[string]any{"a": map[string]any{"b": 1}}}, 330),
	}
	hello := wamp.Append(nil, wamp.MessagePack, wamptest.HelloWith("realm1", wamp.MessagePack, details))
	return "\x7f\xf2\x00\x00" + suite.RawFrame(string(hello))
}

func manyHeaders(n int) string {
	var headers strings.Builder
	for i := range n {
		headers.WriteString(strconv.FormatInt(int64(i), 36) + ":\r\n")
	}
	return headers.String()
}

// sendPollBatch opens a long-poll session with batches in JSON, joins the realm, and sends batch.
func (r *containedRouter) sendPollBatch(t *testing.T, batch string) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	post := func(path, body string) []byte {
		response, err := client.Post("http://"+r.address+"/longpoll/"+path, "application/json", strings.NewReader(body))
		if err != nil {
			t.Errorf("long-poll: %v", err)
			return nil
		}
		defer response.Body.Close()
		answer, _ := io.ReadAll(response.Body)
		return answer
	}
	id, _ := wamp.Dict{Format: wamp.JSON, Raw: bytes.TrimSpace(post("open", `{"protocols": ["wamp.2.json.batched"]}`))}.Str("transport")
	post(id+"/send", `[1,"realm1",{"roles":{"caller":{}}}]`+"\x1e")
	if welcome := post(id+"/receive", ""); !bytes.HasPrefix(welcome, []byte("[2,")) {
		t.Errorf("the long-poll client got %q, want WELCOME", welcome)
	}
	post(id+"/send", batch)
}
