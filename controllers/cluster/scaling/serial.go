package scaling

// Count is the cluster size in a snapshot: the number of routers among which a majority is counted.
//
// Each change of the size also increments Serial, which makes the snapshot's hash unique. Routers report only that hash.
// Without Serial, after the sizes 2, 1 and 2, a router with the first snapshot would look up to date, although its kubelet
// may still deliver the size 1.
type Count struct {
	Routers int32
	// Serial counts the changes of Routers. It is 0 in snapshots from older operators, which write no serial.
	Serial uint64
}

// WithRouters returns the Count to publish after c for the given number of routers. It increments Serial if that number
// differs.
func (c Count) WithRouters(routers int32) Count {
	if routers == c.Routers {
		return c
	}
	return Count{Routers: routers, Serial: c.Serial + 1}
}
