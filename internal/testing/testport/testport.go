// Package testport reserves ports of the loopback interface for the processes that tests start.
//
// A port is unbound between the test that chose it and the start of its process, and again during a restart. So a check
// that it is free does not suffice. The ports are below those that systems give to connections, and are divided into
// blocks. A test program owns a block while it listens on the block's last port, which keeps out the test programs that
// run beside it. Within a program, each port is handed out once.
package testport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

const (
	firstPort = 16_000
	blockSize = 32
	blocks    = 500
	// maxOwned is the largest number of port blocks that one test program takes. A longer run reuses its blocks, oldest first.
	maxOwned = 150
)

// pool holds the port blocks that one test program owns.
type pool struct {
	mu sync.Mutex
	// guards has the listener on the last port of each block, in the order of use. They stay open until the program ends.
	guards []net.Listener
	// next and end bound the unused ports of the newest block.
	next, end int
}

var shared pool

// Reserve returns the first of n consecutive ports. n is at most 31.
func Reserve(n int) (int, error) { return shared.reserve(n) }

// List returns n ports, which need not be consecutive.
func List(n int) ([]int, error) {
	ports := make([]int, n)
	for i := range ports {
		port, err := Reserve(1)
		if err != nil {
			return nil, err
		}
		ports[i] = port
	}
	return ports, nil
}

func (p *pool) reserve(n int) (int, error) {
	if n < 1 || n >= blockSize {
		return 0, fmt.Errorf("cannot reserve %d consecutive ports: the limit is %d", n, blockSize-1)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for range blocks * blockSize {
		if p.end-p.next < n {
			p.openBlock()
			continue
		}
		port := p.next
		p.next += n
		if areFree(port, n) {
			return port, nil
		}
	}
	return 0, errors.New("no free port was found on the loopback interface")
}

// openBlock goes on to the next block. It changes nothing if another program owns the block that it tries.
func (p *pool) openBlock() {
	var guard net.Listener
	if len(p.guards) == maxOwned {
		guard = p.guards[0]
		p.guards = p.guards[1:]
	} else {
		var err error
		guard, err = listen(firstPort + (1+rand.IntN(blocks))*blockSize - 1)
		if err != nil {
			return
		}
	}
	p.guards = append(p.guards, guard)
	p.end = guard.Addr().(*net.TCPAddr).Port
	p.next = p.end - blockSize + 1
}

// areFree reports whether nothing listens on n consecutive ports. A program that does not use this package might.
func areFree(first, n int) bool {
	for port := first; port < first+n; port++ {
		listener, err := listen(port)
		if err != nil {
			return false
		}
		_ = listener.Close()
	}
	return true
}

func listen(port int) (net.Listener, error) {
	return net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
}
