package judge

// CheckPolicy checks that a call of a procedure with the policy first or last passed over no callee.
func (j *Judge) CheckPolicy(inv *Invocation) {
	c := inv.Call
	p := c.Procedure
	if p.Invoke != "first" && p.Invoke != "last" || inv.isRerouted() {
		return
	}
	chosen := inv.Registration.Position
	for _, r := range p.Registrations {
		precedes := p.Invoke == "first" && r.Position < chosen || p.Invoke == "last" && r.Position > chosen
		if precedes && j.reaches(c, r, Span{From: c.Life.From, To: inv.Life.From}) && !appliesTo(j.Avoided, inv, r) {
			j.failf("P3", "policy", "the call passed over the %s callee: %v", p.Invoke, c)
			return
		}
	}
}

// noteKey records where the previous call with the same key went.
func (inv *Invocation) noteKey() {
	c := inv.Call
	p := c.Procedure
	if !p.ByKey || c.Key == "" || c.Addressee != nil || len(inv.earlier) > 0 {
		return
	}
	if p.latestByKey == nil {
		p.latestByKey = map[string]*Invocation{}
	}
	inv.previousOfKey = p.latestByKey[c.Key]
	p.latestByKey[c.Key] = inv
}

// CheckKey checks that calls with the same key go to the same callee while the callees stay the same.
func (j *Judge) CheckKey(inv *Invocation) {
	previous := inv.previousOfKey
	if previous == nil || previous.Registration == inv.Registration {
		return
	}
	c := inv.Call
	p := c.Procedure
	if !p.KeyWaits && (inv.Registration.Concurrency > 0 || previous.Registration.Concurrency > 0) {
		return // a call may go to another callee while its key's callee is at its concurrency limit
	}
	both := Span{From: min(previous.Call.Life.From, c.Life.From), To: inv.Life.From}
	if !appliesTo(j.CalleesChanged, p, both) {
		j.failf("P3", "key", "the key has moved: %v; before that: %v", c, previous.Call)
	}
}

// CheckSingle checks that no other callee had a procedure with the policy single when a registration was confirmed.
func (j *Judge) CheckSingle(r *Registration) {
	p := r.Procedure
	if p.Invoke != "single" || p.Failover {
		return
	}
	for _, other := range p.Registrations {
		registered := other.Life.From <= r.Life.From && other.Life.To > r.Life.From
		if other != r && registered && !appliesTo(j.Apart, r, other) {
			j.failf("P3", "single", "%s is single, and %v and %v have it", p.URI, other.Of, r.Of)
		}
	}
}
