package lab

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// newLab creates a network for three replicas, without starting their routers.
func newLab(t *testing.T) *Lab {
	t.Helper()
	l, err := New(Config{Replicas: 3, Dir: t.TempDir(), Router: "/bin/false", Seed: 1})
	if errors.Is(err, ErrNotAllowed) || errors.Is(err, os.ErrPermission) || errors.Is(err, os.ErrNotExist) {
		testrun.Missing(t, err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.Close)
	return l
}

// echo starts a TCP echo server in the network namespace of replica i.
func echo(t *testing.T, l *Lab, i int, address string) {
	t.Helper()
	err := l.spaces[i].do(func() error {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = listener.Close() })
		go func() {
			for {
				c, err := listener.Accept()
				if err != nil {
					return
				}
				go func() {
					defer c.Close()
					_, _ = io.Copy(c, c)
				}()
			}
		}()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// echoBytes sends n bytes over a connection and waits until they are echoed.
func echoBytes(c net.Conn, n int, limit time.Duration) error {
	_ = c.SetDeadline(time.Now().Add(limit))
	go func() { _, _ = c.Write(make([]byte, n)) }()
	_, err := io.ReadFull(c, make([]byte, n))
	return err
}

func dialFrom(t *testing.T, n *namespace, address string) (conn net.Conn, err error) {
	t.Helper()
	_ = n.do(func() error {
		conn, err = net.DialTimeout("tcp", address, time.Second)
		return nil
	})
	if conn != nil {
		t.Cleanup(func() { _ = conn.Close() })
	}
	return conn, err
}

// Replicas reach each other only through the switch, so they cannot bypass an injected fault. The faults do not affect clients.
func TestReplicasMeetOnlyOverTheSwitch(t *testing.T) {
	testrun.Need(t, testrun.Long)
	l := newLab(t)
	echo(t, l, 1, ":7000")
	between, err := dialFrom(t, l.spaces[0], "198.18.0.2:7000")
	if err != nil {
		t.Fatal(err)
	}
	client, err := l.Dial(t.Context(), "tcp", "198.19.2.2:7000")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := echoBytes(between, 8<<20, 10*time.Second); err != nil {
		t.Fatal("echo through the switch failed:", err)
	}
	l.Switch.Split([]int{0}, []int{1, 2})
	if err := echoBytes(between, 1, 300*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("echo across the split: got %v, want a timeout", err)
	}
	if _, err := dialFrom(t, l.spaces[0], "198.19.2.2:7000"); err == nil {
		t.Error("a replica reaches another over the network of the clients")
	}
	if err := echoBytes(client, 1<<20, 5*time.Second); err != nil {
		t.Error("a client's echo failed during the split:", err)
	}
	l.Heal()
	if err := echoBytes(between, 1, 10*time.Second); err != nil { // The old connection works again, because TCP retransmits the lost data.
		t.Error("echo after the split healed failed:", err)
	}
}

// A lab adds no network interface to the host, and its clients cannot reach the host.
func TestNothingIsVisibleOutside(t *testing.T) {
	testrun.Need(t, testrun.Long)
	before, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	l := newLab(t)
	after, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	if len(before) != len(after) {
		t.Errorf("host interfaces before the lab: %v, with the lab: %v; want no change", before, after)
	}
	onHost, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = onHost.Close() }()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if c, err := l.Dial(ctx, "tcp", onHost.Addr().String()); err == nil {
		_ = c.Close()
		t.Error("the clients' namespace reaches the machine")
	}
}
