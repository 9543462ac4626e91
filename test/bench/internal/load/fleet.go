package load

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// FleetSpec describes a load of devices, each with ten procedures and three topics. They connect to three servers, and
// then the last server is killed.
type FleetSpec struct {
	Protocol  wire.Protocol // RawJSON or NATS
	Addresses []string
	Servers   []int // process IDs
	Devices   int
}

// FleetReport holds the fleet's total cost on all servers. CPU times include deferred work, such as garbage collection.
type FleetReport struct {
	Connect time.Duration // the servers' CPU time until all devices are connected
	Memory  int64
	// Lost is the CPU time of the remaining servers, until the devices of the killed one are back.
	Lost time.Duration
	// Peak is the most memory that one of the remaining servers has had.
	Peak int64
}

const (
	deviceProcedures = 10
	deviceTopics     = 3
	// connecting is how many devices connect at a time.
	connecting = 60
	// afterKill is the time that the servers get to notice the loss of a peer.
	afterKill = 2 * time.Second
	// restSeconds is the time after the last answer in which servers collect garbage and return free memory.
	restSeconds = 12
)

// fleet has the connections of the devices. They are not read once they are set up, and end with the process.
type fleet struct {
	FleetSpec
	// perSession is how many devices share a connection. Devices then counts the connections.
	perSession int
	mu         sync.Mutex
	conns      []net.Conn
	err        error
}

// Fleet connects the devices, kills a server, and connects its devices to the others.
func Fleet(spec FleetSpec) (*FleetReport, error) {
	f := &fleet{FleetSpec: spec, perSession: 1}
	r := &FleetReport{}
	time.Sleep(time.Second)
	cpu, memory := process.CPU(f.Servers...), f.memory()
	f.connect(0, 1, f.Addresses)
	r.Connect = cpuThroughRest(f.Servers) - cpu
	r.Memory = f.memory() - memory

	last := len(f.Servers) - 1
	cpu = process.CPU(f.Servers[:last]...)
	if err := syscall.Kill(f.Servers[last], syscall.SIGKILL); err != nil {
		return nil, err
	}
	time.Sleep(afterKill)
	f.connect(last, len(f.Servers), f.Addresses[:last])
	r.Lost = cpuThroughRest(f.Servers[:last]) - cpu
	for _, pid := range f.Servers[:last] {
		peak, err := process.Peak(pid)
		f.err = errors.Join(f.err, err)
		r.Peak = max(r.Peak, peak)
	}
	return r, f.err
}

// SharedSessions is a fleet in which several devices share a session, so that it needs fewer file descriptors.
type SharedSessions struct{ fleet fleet }

// NewSharedSessions returns a fleet that is not connected yet.
func NewSharedSessions(sessions, devicesInEach int) *SharedSessions {
	return &SharedSessions{fleet{Protocol: wire.RawJSON, Devices: sessions, perSession: devicesInEach}}
}

// Connect connects every step-th session from the first on, to the addresses in turn.
func (s *SharedSessions) Connect(first, step int, addresses []string) error {
	s.fleet.connect(first, step, addresses)
	return s.fleet.err
}

// Close closes all connections.
func (s *SharedSessions) Close() {
	for _, conn := range s.fleet.conns {
		if conn != nil {
			_ = conn.Close()
		}
	}
}

// cpuThroughRest waits for the servers to finish deferred work. It returns their total CPU time, minus what idle
// servers would have used during that wait.
func cpuThroughRest(servers []int) time.Duration {
	cpu := process.CPU(servers...)
	seconds := make([]time.Duration, restSeconds)
	for i := range seconds {
		time.Sleep(time.Second)
		now := process.CPU(servers...)
		seconds[i] = now - cpu
		cpu = now
	}
	return cpu - idleTime(seconds)
}

// idleTime takes the CPU times of equally long intervals, and estimates how much of their sum an idle server would have
// used. Deferred work affects less than half of the intervals, so the median interval is an idle one.
func idleTime(intervals []time.Duration) time.Duration {
	sorted := slices.Sorted(slices.Values(intervals))
	return sorted[(len(sorted)-1)/2] * time.Duration(len(sorted))
}

func (f *fleet) memory() (sum int64) {
	for _, pid := range f.Servers {
		bytes, err := process.Memory(pid)
		f.err = errors.Join(f.err, err)
		sum += bytes
	}
	return sum
}

// connect connects every step-th device from the first on.
func (f *fleet) connect(first, step int, addresses []string) {
	var all sync.WaitGroup
	room := make(chan struct{}, connecting)
	for i := first; i < f.Devices; i += step {
		room <- struct{}{}
		all.Go(func() {
			defer func() { <-room }()
			conn, err := f.device(i, addresses[i%len(addresses)])
			f.mu.Lock()
			defer f.mu.Unlock()
			f.conns = append(f.conns, conn)
			if err != nil && f.err == nil {
				f.err = fmt.Errorf("device %d: %w", i, err)
			}
		})
	}
	all.Wait()
}

func (f *fleet) device(i int, address string) (net.Conn, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	var names []string
	for device := i * f.perSession; device < (i+1)*f.perSession; device++ {
		for k := range deviceProcedures {
			names = append(names, fmt.Sprintf("device.d%d.p%d", device, k))
		}
		names = append(names, "fleet.all", fmt.Sprint("fleet.group.", device%50), fmt.Sprintf("device.d%d.config", device))
	}
	if f.Protocol == wire.NATS {
		return conn, setUpNATS(conn, names)
	}
	return conn, setUpWAMP(conn, names)
}

// setUpWAMP registers the names that are procedures, and subscribes to the names that are topics.
func setUpWAMP(conn net.Conn, names []string) error {
	in := bufio.NewReader(conn)
	frame := func(out []byte, format string, args ...any) []byte {
		text := fmt.Sprintf(format, args...)
		return append(binary.BigEndian.AppendUint32(out, uint32(len(text))), text...)
	}
	expect := func(start string) error {
		var length uint32
		if err := binary.Read(in, binary.BigEndian, &length); err != nil {
			return err
		}
		text := make([]byte, length&0xffffff)
		if _, err := io.ReadFull(in, text); err != nil {
			return err
		}
		if code, _, _ := strings.Cut(string(text), ","); !strings.Contains(start, code+",") {
			return fmt.Errorf("the router answered %s", text)
		}
		return nil
	}
	if _, err := conn.Write(frame([]byte{0x7f, 0xf1, 0, 0}, `[1,%q,{"roles":{"callee":{},"subscriber":{}}}]`, wire.Realm)); err != nil {
		return err
	}
	if _, err := in.Discard(4); err != nil {
		return err
	}
	if err := expect("[2,"); err != nil {
		return err
	}
	var out []byte
	for k, name := range names {
		if k%(deviceProcedures+deviceTopics) < deviceProcedures {
			out = frame(out, `[64,%d,{},%q]`, k+1, name)
		} else {
			out = frame(out, `[32,%d,{},%q]`, k+1, name)
		}
	}
	_, err := conn.Write(out)
	for i := 0; i < len(names) && err == nil; i++ {
		err = expect("[65, [33,")
	}
	return err
}

// setUpNATS subscribes to the names, in a queue group for the procedures.
func setUpNATS(conn net.Conn, names []string) error {
	in := bufio.NewReader(conn)
	if _, err := in.ReadString('\n'); err != nil {
		return err
	}
	out := []byte("CONNECT {\"verbose\":false}\r\n")
	for k, name := range names {
		if k < deviceProcedures {
			name += " q"
		}
		out = fmt.Appendf(out, "SUB %s %d\r\n", name, k)
	}
	if _, err := conn.Write(append(out, "PING\r\n"...)); err != nil {
		return err
	}
	for {
		line, err := in.ReadString('\n')
		switch {
		case err != nil || line == "PONG\r\n":
			return err
		case strings.HasPrefix(line, "-ERR"):
			return fmt.Errorf("the server answered %s", line)
		}
	}
}
