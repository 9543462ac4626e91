package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

const (
	startTimeout = 20 * time.Second
	stopTimeout  = 5 * time.Second
)

// Server is a process that serves until it is stopped.
type Server struct {
	PID     int
	name    string
	process *testproc.Process
	log     string
}

// Start starts a program and waits until it listens at the addresses. The program logs to a file in dir, and is killed when the calling
// process ends for any reason.
func Start(ctx context.Context, dir, name string, listens []string, program string, args ...string) (*Server, error) {
	s := &Server{name: name, log: filepath.Join(dir, name+".log")}
	output, err := os.Create(s.log)
	if err != nil {
		return nil, err
	}
	defer output.Close()
	cmd := exec.Command(program, args...)
	cmd.Stdout = output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if s.process, err = testproc.Start(cmd, testproc.Options{Combined: true}); err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}
	s.PID = s.process.Pid
	for _, address := range listens {
		if err := s.Await(ctx, "listen at "+address, func() bool { return listening(address) }); err != nil {
			s.Stop()
			return nil, err
		}
	}
	return s, nil
}

func listening(address string) bool {
	c, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return false
	}
	_ = c.Close()
	return true
}

// Await polls a condition until it holds or startTimeout has passed. The text what describes the condition in the
// error.
func (s *Server) Await(ctx context.Context, what string, does func() bool) error {
	return s.AwaitWithin(ctx, startTimeout, what, does)
}

// AwaitWithin is like Await, with the given timeout.
func (s *Server) AwaitWithin(ctx context.Context, limit time.Duration, what string, does func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	look := time.NewTicker(20 * time.Millisecond)
	defer look.Stop()
	for !does() {
		select {
		case <-look.C:
		case <-s.process.Exited:
			return fmt.Errorf("%s ended; it logged:\n%s", s.name, s.Log())
		case <-ctx.Done():
			return fmt.Errorf("%s does not %s; it logged:\n%s", s.name, what, s.Log())
		}
	}
	return nil
}

// Log returns the last 4 KiB of the server's log.
func (s *Server) Log() []byte {
	b, _ := os.ReadFile(s.log)
	return bytes.TrimSpace(b[max(0, len(b)-4096):])
}

// Stop sends SIGTERM to the server, and kills it after stopTimeout.
func (s *Server) Stop() { _ = s.process.Terminate(stopTimeout) }

// Kill ends the server as a crash does.
func (s *Server) Kill() { _ = s.process.Kill() }

// StartAgain starts the program of an ended server with the same arguments and a new log. It does not wait for the server.
func (s *Server) StartAgain(ctx context.Context) (*Server, error) {
	return Start(ctx, filepath.Dir(s.log), s.name, nil, s.process.Cmd.Path, s.process.Cmd.Args[1:]...)
}

// FreePorts returns ports of the loopback interface that are not in use.
func FreePorts(n int) (ports []int, err error) {
	for range n {
		l, e := net.Listen("tcp", "127.0.0.1:0")
		if e != nil {
			return nil, e
		}
		defer func() { err = errors.Join(err, l.Close()) }()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}
