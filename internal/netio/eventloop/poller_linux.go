package eventloop

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Supported reports whether this system has event loops.
const Supported = true

// maxEvents is the most epoll events that one pass of the loop handles.
const maxEvents = 128

// poller is an edge-triggered epoll instance. One goroutine at a time may call poll.
type poller struct {
	fd      int
	waker   int      // an eventfd that interrupts poll; its events have the id 0
	file    *os.File // wraps fd, so that Go's poller can wait on it
	raw     syscall.RawConn
	collect func(uintptr) bool // the method fetch, stored so that a wait does not allocate
	n       int
	fetched [maxEvents]unix.EpollEvent
	events  [maxEvents]event
}

func newPoller() (*poller, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	waker, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		closeSocket(fd)
		return nil, os.NewSyscallError("eventfd", err)
	}
	nonblocking := unix.SetNonblock(fd, true) // NewFile adds only non-blocking descriptors to Go's poller
	p := &poller{fd: fd, waker: waker, file: os.NewFile(uintptr(fd), "epoll")}
	p.collect = p.fetch
	p.raw, err = p.file.SyscallConn()
	err = errors.Join(err, nonblocking,
		p.file.SetReadDeadline(time.Time{}), // fails unless Go's poller has accepted the file
		unix.EpollCtl(fd, unix.EPOLL_CTL_ADD, waker, &unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLET}))
	if err != nil {
		p.close()
		return nil, fmt.Errorf("setting up epoll: %w", err)
	}
	return p, nil
}

func (p *poller) close() {
	_ = p.file.Close()
	closeSocket(p.waker)
}

// inputEvents are set and cleared together: Linux wakes an epoll that waits for EPOLLPRI on all input, not only on
// urgent data.
const inputEvents = unix.EPOLLIN | unix.EPOLLPRI

// control sets the epoll events to watch on a socket. input is inputEvents or 0.
func (p *poller) control(op, fd int, id uint64, input uint32) error {
	e := unix.EpollEvent{Events: input | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLET, Fd: int32(id), Pad: int32(id >> 32)}
	return os.NewSyscallError("epoll_ctl", unix.EpollCtl(p.fd, op, fd, &e))
}

func (p *poller) add(fd int, id uint64) error {
	return p.control(unix.EPOLL_CTL_ADD, fd, id, inputEvents)
}

// detach stops watching a socket for input, and returns a duplicate of its descriptor in Go's poller. It returns nil if the
// descriptor cannot be duplicated.
func (p *poller) detach(fd int, id uint64) *detachedSocket {
	second, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	s := &detachedSocket{file: os.NewFile(uintptr(second), "socket")}
	s.raw, _ = s.file.SyscallConn() // fails only for a nil file
	_ = p.control(unix.EPOLL_CTL_MOD, fd, id, 0)
	return s
}

// attach watches a detached socket for input again. EPOLL_CTL_MOD on a registered socket allocates nothing, and cannot fail.
func (p *poller) attach(fd int, id uint64) { _ = p.control(unix.EPOLL_CTL_MOD, fd, id, inputEvents) }

func (p *poller) remove(fd int) { _ = unix.EpollCtl(p.fd, unix.EPOLL_CTL_DEL, fd, nil) }

// wake interrupts the current or the next wait in poll. Each write to the eventfd triggers an edge, so its counter is never
// read.
func (p *poller) wake() {
	one := uint64(1)
	_, _, _ = unix.RawSyscall(unix.SYS_WRITE, uintptr(p.waker), uintptr(unsafe.Pointer(&one)), unsafe.Sizeof(one))
}

// poll returns the epoll events since the last call. If wait is true, it blocks until there is an event. The result is valid
// until the next call.
func (p *poller) poll(wait bool) []event {
	if !wait || p.raw.Read(p.collect) != nil {
		p.fetch(uintptr(p.fd))
	}
	const broken = unix.EPOLLHUP | unix.EPOLLERR
	for i, e := range p.fetched[:p.n] {
		p.events[i] = event{
			id:       uint64(uint32(e.Fd)) | uint64(uint32(e.Pad))<<32,
			readable: e.Events&(unix.EPOLLIN|unix.EPOLLPRI|unix.EPOLLRDHUP|broken) != 0,
			writable: e.Events&(unix.EPOLLOUT|broken) != 0,
			urgent:   e.Events&unix.EPOLLPRI != 0,
			hungUp:   e.Events&(unix.EPOLLRDHUP|broken) != 0,
		}
	}
	return p.events[:p.n]
}

// fetch reads the ready epoll events into p.fetched without blocking. It returns false if there are none.
func (p *poller) fetch(fd uintptr) bool {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, fd, uintptr(unsafe.Pointer(&p.fetched[0])), maxEvents, 0, 0, 0)
	if errno != 0 {
		n = 0
	}
	p.n = int(n)
	return n > 0 || errno == unix.EINTR
}

// duplicate returns another descriptor of a socket, which is not in Go's poller.
func duplicate(nc *net.TCPConn) (fd int, err error) {
	raw, err := nc.SyscallConn()
	if err != nil {
		return 0, err
	}
	closed := raw.Control(func(original uintptr) { fd, err = unix.FcntlInt(original, unix.F_DUPFD_CLOEXEC, 0) })
	return fd, errors.Join(closed, os.NewSyscallError("fcntl", err))
}

func closeSocket(fd int) { _ = unix.Close(fd) }

func closeWrite(fd int) error { return os.NewSyscallError("shutdown", unix.Shutdown(fd, unix.SHUT_WR)) }
