package eventloop

// Control calls f with the descriptor, unless the connection is closed. f must not block.
func (c *Conn) Control(f func(fd uintptr)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		f(uintptr(c.fd))
	}
}
