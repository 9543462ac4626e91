package day

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// page follows the event stream that `wamp ui` sends to a browser, and keeps the latest data.
type page struct {
	// close stops the `wamp ui` process. It must be called exactly once.
	close func()

	mu     sync.Mutex
	latest pageData
}

// pageData is a message of the web UI's event stream. Each non-nil field replaces that field's earlier value.
type pageData struct {
	Cluster *struct{ Problems, Notices []problem }
	History *struct{ Incidents []incident }
}

// openPage starts `wamp ui`, and follows its stream.
func (d *driver) openPage() (*page, error) {
	ctx, cancel := context.WithCancel(d.ctx)
	cmd := exec.CommandContext(ctx, d.Programs.Wamp, "ui", "--browser=false")
	cmd.Env = d.env("wamp")
	process, err := testproc.Start(cmd, testproc.Options{Output: true})
	if err != nil {
		cancel()
		return nil, fmt.Errorf("starting wamp ui: %w", err)
	}
	var reading sync.WaitGroup
	p := &page{close: func() {
		cancel()
		reading.Wait()
		// Ignore the error, because cancel may have killed the process.
		_ = process.Kill()
	}}
	stream, err := connectPage(ctx, process.Output)
	if err != nil {
		p.close()
		return nil, fmt.Errorf("opening the page of wamp ui: %w", err)
	}
	reading.Go(func() {
		defer func() { _ = stream.Body.Close() }()
		p.follow(bufio.NewReader(stream.Body))
	})
	return p, nil
}

func connectPage(ctx context.Context, output *bufio.Reader) (*http.Response, error) {
	address, err := output.ReadString('\n')
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSpace(address)+"events", nil)
	if err != nil {
		return nil, err
	}
	return adminClient.Transport.RoundTrip(request)
}

func (p *page) follow(stream *bufio.Reader) {
	for {
		line, err := stream.ReadBytes('\n')
		if err != nil {
			return
		}
		var message pageData
		if json.Unmarshal(bytes.TrimPrefix(line, []byte("data: ")), &message) != nil {
			// Skip blank lines and heartbeats.
			continue
		}
		p.mu.Lock()
		if message.Cluster != nil {
			p.latest.Cluster = message.Cluster
		}
		if message.History != nil {
			p.latest.History = message.History
		}
		p.mu.Unlock()
	}
}

func (p *page) data() pageData {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.latest
}
