package router

// reservedDescriptors is how many file descriptors clients cannot take. Probes, links, files, refusals of further clients
// and the event loop need them.
const reservedDescriptors = 256

// limitConnections keeps limits.connections below the process's limit of open files. Without a free descriptor, /healthz
// and new clients would hang, and no other router could link to this one.
func (r *Router) limitConnections() {
	files, limited := descriptorLimit()
	if !limited {
		return
	}
	most := files - min(reservedDescriptors, files/2)
	if configured := r.cfg.Limits.MaxConnections; configured > 0 && configured <= most {
		return
	}
	r.cfg.Limits.MaxConnections = most
	if !r.cfg.Development {
		r.log.Info("limits.connections is lowered to fit the limit of open files", "connections", most, "openFiles", files)
	}
}
