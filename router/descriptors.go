package router

// reservedDescriptors returns how many of the process's file descriptors clients cannot take. Probes, links, files and
// refusals of further clients need the smaller reserve. The larger one also covers the event loop's second descriptors
// during a burst of refusals, but would cost a process with a low limit many of its clients.
func reservedDescriptors(files int) int {
	const smaller, larger = 128, 256
	return min(max(files/16, smaller), larger, files/2)
}

// limitConnections keeps limits.connections below the process's limit of open files. Without a free descriptor, /healthz
// and new clients would hang, and no other router could link to this one.
func (r *Router) limitConnections() {
	files, limited := descriptorLimit()
	if !limited {
		return
	}
	most := files - reservedDescriptors(files)
	if configured := r.cfg.Limits.MaxConnections; configured > 0 && configured <= most {
		return
	}
	r.cfg.Limits.MaxConnections = most
	if !r.cfg.Development {
		r.log.Info("limits.connections is lowered to fit the limit of open files", "connections", most, "openFiles", files)
	}
}
