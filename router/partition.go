package router

import (
	"cmp"

	"github.com/wamp-operator/wamp-operator/router/config"
)

// knownRouters returns what this router knows about the size of its cluster, apart from its documents. Once the router has
// started, r.applyMu must be held.
func (r *Router) knownRouters() config.Routers {
	routers := config.Routers{Fixed: r.cfg.replicas, Peers: r.peers.Replicas, Previous: r.partitioning}
	if r.cfg.Configuration.Cluster == nil {
		routers.Fixed = 1
	}
	return routers
}

// checkClusterSize returns config.ErrNoClusterSize if nothing gives the number of routers at startup. It accepts invalid
// documents, which may give the number once they are corrected. Until then the router is not ready.
func (r *Router) checkClusterSize() error {
	routers := r.knownRouters()
	if routers.Fixed > 0 || routers.Peers > 0 {
		return nil
	}
	docs := r.cfg.Documents
	if docs == nil {
		docs, _ = config.LoadDocuments(r.cfg.Configuration.Documents) // the watcher of the documents reports the error
	}
	if docs == nil {
		return nil
	}
	_, err := docs.Partitioning(routers)
	return err
}

// setPartitioning puts a partition policy and a cluster size into effect. r.applyMu must be held.
func (r *Router) setPartitioning(p config.Partitioning) {
	if p == r.partitioning {
		return
	}
	r.partitioning = p
	r.log.Info("following a partition policy", "partitionPolicy", p.Policy, "replicas", cmp.Or(p.Size, r.peers.Replicas))
	r.setNodePeers()
	r.quorum.Store(int64(p.Quorum()))
	r.node.SetQuorum(p.Quorum())
}

// setNodePeers tells the cluster node which routers to expect at startup. Without a peers file, the cluster size gives their
// number. r.applyMu must be held.
func (r *Router) setNodePeers() {
	peers := r.peers
	peers.Replicas = cmp.Or(peers.Replicas, r.partitioning.Size)
	r.node.SetPeers(peers)
	r.roster.expect(cmp.Or(r.partitioning.Size, peers.Replicas), peers.NamePrefix)
}

// applyClusterSize applies the documents again if a change of the peers file has changed the size of the cluster. r.applyMu
// must be held.
func (r *Router) applyClusterSize() {
	docs := cmp.Or(r.latestDocuments, r.appliedDocuments)
	if docs == nil {
		return
	}
	next, err := docs.Partitioning(r.knownRouters())
	switch {
	case err == nil && next == r.partitioning && r.documentsStatus.Load().Error == "":
	case r.latestDocuments != nil:
		r.applyLocked(docs, nil)
	case err == nil: // the latest documents are invalid, so the previous ones stay in use, and so does the error
		r.setPartitioning(next)
		r.serveAppliedDocuments()
	}
}
