package figures

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
)

// The clients of the noisy realm run in their own process. The measuring process runs the quiet clients and forwards the packets between
// the routers. Thousands of goroutines there would add delays that the routers have not caused.

// NoiseFlag is the flag with which the measuring program starts a copy of itself to generate the noisy realm's load.
// The program must pass the flag's value to MakeNoise.
const NoiseFlag = "noise"

// noiseDone is the line that the process prints when its load has ended without an error.
const noiseDone = "done"

// noiseOrder is the value of NoiseFlag.
type noiseOrder struct {
	Noise   int // index of the load in noises
	Size    int
	Routers []string
}

// neighbour generates the load of the noisy realm. Its connections stay open until its process ends.
type neighbour struct {
	ctx     context.Context
	routers []string
}

// open makes a RawSocket connection to a router.
func (n *neighbour) open(router int) (*client.Plain, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(n.ctx, "tcp", n.routers[router])
	if err != nil {
		return nil, err
	}
	context.AfterFunc(n.ctx, func() { _ = conn.Close() }) // The reference also keeps the garbage collector from closing the connection.
	return client.Open(conn)
}

func (n *neighbour) pause(d time.Duration) error {
	select {
	case <-n.ctx.Done():
		return n.ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// MakeNoise generates the load that order selects, and prints one line with its outcome. It returns when ctx or the
// standard input ends.
func MakeNoise(ctx context.Context, order string) error {
	var o noiseOrder
	if err := json.Unmarshal([]byte(order), &o); err != nil {
		return fmt.Errorf("reading -%s: %w", NoiseFlag, err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	go func() {
		outcome := noiseDone
		if err := noises[o.Noise].make(&neighbour{ctx: ctx, routers: o.Routers}, o.Size); err != nil {
			outcome = strings.ReplaceAll(err.Error(), "\n", "; ")
		}
		fmt.Println(outcome)
	}()
	<-ctx.Done()
	return nil
}

// noiseProcess is a running process of the noisy realm.
type noiseProcess struct {
	*testproc.Process
	// outcome receives the result when the load has ended.
	outcome chan error
}

// startNoise starts a process that generates one of the noisy realm's loads, in the clients' network namespace.
func (c *cluster) startNoise(noise, size int) (*noiseProcess, error) {
	order := noiseOrder{Noise: noise, Size: size}
	for _, r := range c.Replicas {
		order.Routers = append(order.Routers, r.Address)
	}
	encoded, err := json.Marshal(order)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(c.ctx, self, "-"+NoiseFlag, string(encoded))
	cmd.Stderr = os.Stderr
	p := &noiseProcess{outcome: make(chan error, 1)}
	read := func(output io.Reader) { p.outcome <- readOutcome(output) }
	// The child exits when its input closes, so it cannot outlive this process.
	if p.Process, err = testproc.Start(cmd, testproc.Options{Input: true, Read: read, Launch: c.Run}); err != nil {
		return nil, err
	}
	return p, nil
}

func readOutcome(output io.Reader) error {
	line, err := bufio.NewReader(output).ReadString('\n')
	if err != nil {
		return fmt.Errorf("the process of the noisy realm ended: %w", err)
	}
	if outcome := strings.TrimSpace(line); outcome != noiseDone {
		return errors.New(outcome)
	}
	return nil
}

// kill ends the process, and so all its connections at once.
func (p *noiseProcess) kill() { _ = p.Kill() }
