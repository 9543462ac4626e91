package contest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loadgen"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const httpProcedure = "com.example.answer"

// httpWork is a workload of HTTP requests whose answers repeat their bodies.
type httpWork struct {
	name        string
	connections int // each has one request open at a time
	body        wire.Payload
}

var httpWorks = []httpWork{
	{"16 B", 8, wire.Payload{Size: 16}},
	{"4 KiB of records", 8, wire.Payload{Records: 45}},
	{"1 MB of records", 1, wire.Payload{Records: 10_700}},
}

// httpTarget is a server that passes HTTP requests on.
type httpTarget struct {
	name, url string
	pids      []int
}

// nginxPath returns the path of nginx in cfg.Bin or in PATH, or "" if nginx is not installed.
func (cfg Config) nginxPath() string {
	for _, name := range []string{filepath.Join(cfg.Bin, "nginx"), "nginx"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

// http compares the same HTTP requests to a callee behind wamp-router, and to a small service behind Go's reverse proxy and nginx.
// The callee and the service run in this process, whose CPU time is not counted.
func (cfg Config) http(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	ours, err := cfg.start(ctx, Ours, dir, 1)
	if err != nil {
		return err
	}
	defer ours.stop()
	address := ours.address[wire.Raw][0]
	callee, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + address}, Realm: wire.Realm, Serialization: wamp.JSON})
	if err != nil {
		return err
	}
	defer callee.Close()
	if _, err := callee.Register(ctx, httpProcedure, func(_ context.Context, call *client.Invocation) (any, error) {
		var argument json.RawMessage
		err := call.Decode(&argument)
		return argument, err
	}); err != nil {
		return err
	}
	service, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = w.Write(body)
	})}
	go func() { _ = server.Serve(service) }()
	defer func() { err = errors.Join(err, server.Close()) }()
	proxy, err := startProxy(ctx, dir, service.Addr().String())
	if err != nil {
		return err
	}
	defer proxy.stop()
	targets := []httpTarget{
		{"wamp-router", "http://" + address + "/" + wire.Realm + "/call/" + httpProcedure, ours.pids},
		{goProxy, "http://" + proxy.address[wire.Raw][0] + "/", proxy.pids},
	}
	if program := cfg.nginxPath(); program == "" {
		fmt.Fprintln(cfg.Out, "\nHTTP is not compared with nginx, which is not installed (make bench-http gets it)")
	} else {
		nginx, err := startNginx(ctx, program, dir, service.Addr().String())
		if err != nil {
			return err
		}
		defer nginx.stop()
		targets = append(targets, httpTarget{"nginx", "http://" + nginx.address[wire.Raw][0] + "/", nginx.pids})
	}
	for _, w := range httpWorks {
		if err := cfg.compareHTTP(ctx, w, targets); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
	}
	return nil
}

// compareHTTP runs a workload on each target once per round, and prints a table.
func (cfg Config) compareHTTP(ctx context.Context, w httpWork, targets []httpTarget) error {
	reports := map[string][]*load.Report{}
	for range cfg.Rounds {
		for _, t := range targets {
			r, err := cfg.requests(ctx, w, t)
			if err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
			reports[t.name] = append(reports[t.name], r)
		}
	}
	fmt.Fprintf(cfg.Out, "\nhttp, %dx1, %s: to a callee behind wamp-router, and to a Go service behind a proxy\n\n", w.connections, w.name)
	table := tabwriter.NewWriter(cfg.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\trequests/s\tCPU/request\tof the Go proxy's\t")
	base := median(of(reports[goProxy], cost))
	for _, t := range targets {
		cpu := median(of(reports[t.name], cost))
		fmt.Fprintf(table, "%s\t%.0f\t%.2f µs\t%.2f\t\n", t.name, median(of(reports[t.name], rate)), cpu, cpu/base)
	}
	return table.Flush()
}

// startNginx starts nginx as one process that passes every request to the service.
func startNginx(ctx context.Context, program, dir, service string) (*serverSet, error) {
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	address := loopback(ports[0])
	file := filepath.Join(dir, "nginx.conf")
	content := fmt.Sprintf(`daemon off; master_process off; pid %[1]s/nginx.pid; error_log stderr;
events {}
http {
  access_log off; client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
  keepalive_requests 1000000000; client_max_body_size 2m; client_body_buffer_size 2m; proxy_max_temp_file_size 0;
  upstream service { server %[2]s; keepalive 64; keepalive_requests 1000000000; }
  server { listen %[3]s; location / { proxy_pass http://service; proxy_http_version 1.1; proxy_set_header Connection ""; } }
}
`, dir, service, address)
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		return nil, err
	}
	s := &serverSet{address: map[wire.Protocol][]string{wire.Raw: {address}}}
	return s, s.add(process.Start(ctx, dir, "nginx", []string{address}, program, "-p", dir, "-e", "stderr", "-c", file))
}

// requests sends requests for one round, and measures the CPU of the server.
func (cfg Config) requests(ctx context.Context, w httpWork, t httpTarget) (*load.Report, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	transport := &http.Transport{MaxIdleConnsPerHost: w.connections}
	defer transport.CloseIdleConnections()
	c := http.Client{Transport: transport}
	body := w.body.JSON()
	if w.body.Records > 0 { // the list of records is one argument
		body = slices.Concat([]byte("["), body, []byte("]"))
	}
	var g loadgen.Generator
	for range w.connections {
		g.Repeat(func() error { return post(ctx, &c, t.url, body) })
	}
	r := load.Measure(&g, cfg.Warmup, cfg.Duration, t.pids)
	if len(r.Errors) > 0 || r.Calls == 0 {
		return nil, fmt.Errorf("%d requests were answered; failures: %v", r.Calls, r.Errors)
	}
	return r, nil
}

func post(ctx context.Context, c *http.Client, url string, body []byte) (err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	answer, err := c.Do(request)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, answer.Body.Close()) }()
	if text, err := io.ReadAll(answer.Body); err != nil || answer.StatusCode != http.StatusOK || len(text) < len(body) {
		return fmt.Errorf("answered with %s %.200q, %w", answer.Status, text, err)
	}
	return nil
}
