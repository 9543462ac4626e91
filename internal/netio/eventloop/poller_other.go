//go:build !linux

package eventloop

import (
	"errors"
	"net"
)

// Supported reports whether this system has event loops.
const Supported = false

// poller is a stub for systems without epoll. newPoller always fails, so the rest of this file is never called.
type poller struct{}

func newPoller() (*poller, error) { return nil, errors.ErrUnsupported }

func (*poller) close()                             {}
func (*poller) add(int, uint64) error              { return errors.ErrUnsupported }
func (*poller) detach(int, uint64) *detachedSocket { return nil }
func (*poller) attach(int, uint64)                 {}
func (*poller) remove(int)                         {}
func (*poller) wake()                              {}
func (*poller) poll(bool) []event                  { return nil }

func duplicate(*net.TCPConn) (int, error) { return 0, errors.ErrUnsupported }
func closeSocket(int)                     {}
func closeWrite(int) error                { return errors.ErrUnsupported }
