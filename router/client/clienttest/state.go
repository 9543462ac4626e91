package clienttest

// TakeOver makes the service active, after the load of [client.Service.WhileActive] in the term of [Client.SetTerm]. It returns
// the error of the load. The test's first call, event or job takes over by itself.
func (c *Client) TakeOver() error {
	c.stateMu.Lock()
	defer c.stateMu.Unlock()
	return c.takeOver()
}

func (c *Client) takeOver() error {
	c.hasTakenOver = true
	if c.service.NeedsLoad() {
		c.SetActive(false)
		if err := c.service.Load(c.router.currentTerm()); err != nil {
			return err
		}
	}
	c.SetActive(true)
	return nil
}

// HandOver makes the service a standby, and runs the save of [client.Service.WhileActive]. It returns the error of the save. The
// end of the test hands over by itself.
func (c *Client) HandOver() error { return c.endTenure(true) }

// LosePlace makes the service a standby without a save, as a failover does.
func (c *Client) LosePlace() error { return c.endTenure(false) }

func (c *Client) endTenure(saves bool) error {
	c.stateMu.Lock()
	defer c.stateMu.Unlock()
	c.hasTakenOver = true
	c.SetActive(false)
	return c.service.Unload(c.router.currentTerm(), saves)
}

// loadOnce runs the first load. New cannot, because the test adds its stand-ins afterwards.
func (c *Client) loadOnce() error {
	c.stateMu.Lock()
	defer c.stateMu.Unlock()
	if c.hasTakenOver || !c.service.NeedsLoad() || !c.router.isActive() {
		return nil
	}
	return c.takeOver()
}

func (c *Client) saveAtEnd() {
	if err := c.service.Unload(c.router.currentTerm(), true); err != nil {
		c.t.Errorf("the save has failed: %v", err)
	}
}

func (r *router) currentTerm() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.term
}
