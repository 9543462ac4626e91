package socket

import (
	"time"

	"golang.org/x/sys/unix"
)

func tcpState(fd int) (TCPState, bool) {
	i, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil || i.Segs_in == 0 { // sandboxes such as gVisor leave the counters out
		return TCPState{}, false
	}
	rto := time.Duration(i.Rto) * time.Microsecond
	if i.Retransmits > 0 { // Rto includes the backoff of retransmissions, but not that of probes
		rto >>= i.Backoff
	}
	return TCPState{
		Segments: i.Segs_in, Received: uint32(i.Bytes_received), Progress: uint32(i.Bytes_acked) + i.Delivered,
		Sent: i.Data_segs_out, Retransmitted: i.Total_retrans, Timeouts: i.Retransmits, Probes: i.Probes,
		InFlight: i.Unacked > 0, Unsent: i.Notsent_bytes > 0, WindowOpen: i.Snd_wnd > 0,
		RTO: rto, SinceAck: time.Duration(min(i.Last_ack_recv, i.Last_data_recv)) * time.Millisecond,
		Acked: i.Bytes_acked, UnsentBytes: i.Notsent_bytes, SinceData: time.Duration(i.Last_data_recv) * time.Millisecond,
	}, true
}

func setKeepAlive(fd, seconds, count int) {
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1)
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPCNT, count)
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, seconds)
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, seconds)
}
