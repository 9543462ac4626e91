package lab

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const (
	// tunName is the interface by which a replica reaches the others.
	tunName = "wamp0"
	// tunMTU is large so that TCP sends few packets, because each packet costs this process two system calls.
	tunMTU = 65000
	// tunQueue is how many packets can wait for this process. Further packets are dropped, as on any network.
	tunQueue = 10000
)

// openTUN creates a TUN device in the namespace. A read returns a packet that was sent to the device, and a write delivers one.
func (n *namespace) openTUN(address string, mtu int) (*os.File, error) {
	var device *os.File
	err := n.do(func() error {
		fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		request, err := unix.NewIfreq(tunName)
		if err == nil {
			request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
			err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
		}
		if err == nil {
			// Make the descriptor non-blocking only after TUNSETIFF. os.NewFile adds a non-blocking descriptor to the
			// poller, and the device can be polled only once it has a name.
			err = unix.SetNonblock(fd, true)
		}
		if err != nil {
			_ = unix.Close(fd)
			return err
		}
		device = os.NewFile(uintptr(fd), "/dev/net/tun")
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("making a TUN device (module tun): %w", err)
	}
	err = n.ip(
		fmt.Sprintf("link set %s mtu %d txqueuelen %d up", tunName, mtu, tunQueue),
		fmt.Sprintf("addr add %s dev %s", address, tunName),
	)
	if err != nil {
		_ = device.Close()
		return nil, err
	}
	return device, nil
}
