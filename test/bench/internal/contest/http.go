package contest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loadgen"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const (
	httpConnections = 8
	httpProcedure   = "com.example.answer"
	httpBody        = `["0123456789abc"]`
)

// nginxPath returns the path of nginx in cfg.Bin or in PATH, or "" if nginx is not installed.
func (cfg Config) nginxPath() string {
	for _, name := range []string{filepath.Join(cfg.Bin, "nginx"), "nginx"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

// http compares the same HTTP requests to a callee behind wamp-router and to a small service behind nginx. The callee and the service
// run in this process, whose CPU time is not counted.
func (cfg Config) http(ctx context.Context) (err error) {
	program := cfg.nginxPath()
	if program == "" {
		fmt.Fprintln(cfg.Out, "\nHTTP is not compared: nginx is not installed (make bench-http gets it)")
		return nil
	}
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
	callee, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + address}, Realm: wire.Realm})
	if err != nil {
		return err
	}
	defer callee.Close()
	if _, err := callee.Register(ctx, httpProcedure, func(_ context.Context, call *client.Invocation) (any, error) {
		var text string
		err := call.Decode(&text)
		return text, err
	}); err != nil {
		return err
	}
	service, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.Copy(w, r.Body)
	})}
	go func() { _ = server.Serve(service) }()
	defer func() { err = errors.Join(err, server.Close()) }()
	proxy, err := startNginx(ctx, program, dir, service.Addr().String())
	if err != nil {
		return err
	}
	defer proxy.stop()

	targets := []struct {
		name, url string
		pids      []int
	}{
		{"wamp-router", "http://" + address + "/" + wire.Realm + "/call/" + httpProcedure, ours.pids},
		{"nginx", "http://" + proxy.address[wire.Raw][0] + "/", proxy.pids},
	}
	reports := map[string][]*load.Report{}
	for range cfg.Rounds {
		for _, t := range targets {
			r, err := cfg.requests(ctx, t.url, t.pids)
			if err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
			reports[t.name] = append(reports[t.name], r)
		}
	}
	fmt.Fprintf(cfg.Out, "\nhttp: %d connections with one request after the other, to a callee behind wamp-router and to a Go service behind nginx\n\n", httpConnections)
	table := tabwriter.NewWriter(cfg.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\trequests/s\tCPU/request\tof nginx's\t")
	base := median(of(reports["nginx"], cost))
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
  keepalive_requests 1000000000;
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
func (cfg Config) requests(ctx context.Context, url string, pids []int) (*load.Report, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	transport := &http.Transport{MaxIdleConnsPerHost: httpConnections}
	defer transport.CloseIdleConnections()
	c := http.Client{Transport: transport}
	var g loadgen.Generator
	for range httpConnections {
		g.Repeat(func() error { return post(ctx, &c, url) })
	}
	r := load.Measure(&g, cfg.Warmup, cfg.Duration, pids)
	if len(r.Errors) > 0 || r.Calls == 0 {
		return nil, fmt.Errorf("%d requests were answered; failures: %v", r.Calls, r.Errors)
	}
	return r, nil
}

func post(ctx context.Context, c *http.Client, url string) (err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(httpBody))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	answer, err := c.Do(request)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, answer.Body.Close()) }()
	if text, err := io.ReadAll(answer.Body); err != nil || answer.StatusCode != http.StatusOK {
		return fmt.Errorf("answered with %s %q, %w", answer.Status, text, err)
	}
	return nil
}
