package e2e

import (
	"math"
	"strconv"
)

// Budget is the upper limit for a value that the end-to-end test measures on real pods.
type Budget struct {
	Name string
	// Unit is the unit of the measurement and of Bound, such as "s", "calls" or "pods".
	Unit string
	// Bound is the highest value that the measurement may have.
	Bound float64
	// Sentence describes the measurement in the test's report.
	Sentence string
}

// These constants name the entries of Budgets.
const (
	installTime         = "install"
	foundTime           = "found"
	foundWithoutDNS     = "found-without-dns"
	availableTime       = "available"
	redundantTime       = "redundant"
	scaleTime           = "scale"
	scaleFailed         = "scale-failed"
	autoscaleTime       = "autoscale"
	rolloutTime         = "rollout"
	rolloutFailed       = "rollout-failed"
	rolloutForeign      = "rollout-foreign"
	rolloutUnready      = "rollout-unready"
	killTakeover        = "kill"
	exclusiveTakeover   = "exclusive"
	killWhole           = "kill-whole"
	clientsBack         = "clients-back"
	drainTime           = "drain"
	drainFailed         = "drain-failed"
	drainUnready        = "drain-unready"
	nodeTakeover        = "node"
	nodeWhole           = "node-whole"
	calleeNodeTakeover  = "callee-node"
	powerTakeover       = "power"
	powerFailed         = "power-failed"
	powerReplaced       = "power-replaced"
	mtuTakeover         = "mtu"
	serviceAnswer       = "service-node"
	serviceFailed       = "service-node-failed"
	serviceEndpoints    = "service-node-endpoints"
	serviceStatus       = "service-node-status"
	releaseFailed       = "release-failed"
	releaseChanges      = "release-changes"
	restoreTime         = "restore"
	restoreRevocation   = "restore-revocation"
	operatorTakeover    = "operator-down"
	operatorStatus      = "operator-status"
	apiTakeover         = "api-down"
	apiStatus           = "api-status"
	apiRestarts         = "api-restarts"
	apiEdit             = "api-edit"
	familiesTime        = "families"
	certificateTime     = "certificate"
	certificateFailed   = "certificate-failed"
	certificateRestarts = "certificate-restarts"
	keyTime             = "gossip-key"
	keyFailed           = "gossip-key-failed"
	keyRestarts         = "gossip-key-restarts"
	secretTime          = "secret"
	secretRestarts      = "secret-restarts"
	policyTime          = "policy"
	procedureTime       = "procedure"
	procedureFailed     = "procedure-failed"
	upgradeRestarts     = "upgrade-restarts"
	upgradeFailed       = "upgrade-failed"
	mixedFailed         = "mixed-failed"
	podNetworkService   = "pod-network"
	placementTime       = "placement"
	placementAnswer     = "placement-node"
	manyFailed          = "many-failed"

	overloadUnused        = "overload-unused"
	overloadRolloutUnused = "overload-rollout-unused"
	overloadFailed        = "overload-failed"
	uninstallTime         = "uninstall"
)

// Budgets lists all budgets, in the order in which they are documented.
var Budgets = []Budget{
	{installTime, "s", 60, "`helm install` and a WampCluster of three routers, until it is Ready (images are on the nodes)"},
	{foundTime, "s", 10, "three routers start (installed, all deleted, scaled from 0, one replaced) while DNS keeps its answers for 30 s: from the start of a container until its router is ready; the longest, to the second"},
	{foundWithoutDNS, "s", 15, "the same while DNS does not answer"},
	{availableTime, "s", 1, "the first callee comes or the last one goes, until the condition Available says so"},
	{redundantTime, "s", 1, "a standby comes or goes, until the condition Redundant says so"},
	{scaleTime, "s", 60, "3 to 5, 5 to 2, 2 to 3 routers under load, until the WampCluster is Ready; the longest"},
	{autoscaleTime, "s", 60, "a HorizontalPodAutoscaler, which looks every 5 s, is given other bounds: 3 to 4, 4 to 3 routers, until the WampCluster is Ready; the longest"},
	{scaleFailed, "calls", 0, "calls that failed meanwhile"},
	{rolloutTime, "s", 120, "three routers get another image under load, until the WampCluster is Ready"},
	{rolloutFailed, "calls", 0, "calls that failed meanwhile"},
	{rolloutForeign, "calls", 0, "calls of nexus's client and of Autobahn|JS, to callees of these and of Wampy.js, that failed meanwhile"},
	{rolloutUnready, "pods", 1, "routers that were not ready at the same time, meanwhile; the most"},
	{exclusiveTakeover, "s", 1.5, "a router is killed, until the standby of its exclusive callee answers, also while the operator or the API server is down; the longest"},
	{killTakeover, "s", 1, "a router is killed, until the standby of its callee answers, with `exclusive: false`"},
	{killWhole, "s", 30, "... until three routers are ready and agree again"},
	{clientsBack, "s", 15, "the router of a callee of Autobahn|JS or Wampy.js is killed, until it is registered again and answers, though its program does nothing for it"},
	{drainTime, "s", 120, "`kubectl drain` of a node with two of three routers, under load"},
	{drainFailed, "calls", 0, "calls that failed meanwhile"},
	{drainUnready, "pods", 1, "routers that were not ready at the same time, meanwhile; the most"},
	{nodeTakeover, "s", 2, "the network of a node is cut, until the standby of a callee there answers at the routers of the other node"},
	{nodeWhole, "s", 15, "the network of the node is back, until all routers agree again"},
	{calleeNodeTakeover, "s", 1.5, "the network of the active callee's node is cut while its router is on another node, until the standby answers"},
	{powerTakeover, "s", 2, "all processes of a node are killed and its network is cut, until the standby of a callee there answers at the routers of the other node"},
	{powerFailed, "calls", 12, "calls that failed then, of 400 a second between clients of the other routers, 12 at a time: those whose turn was dealt on the node"},
	{powerReplaced, "s", 60, "... the node is declared out of service, until three routers are ready and agree, without it"},
	{mtuTakeover, "s", 20, "the node of the active instance's router gets a wrong MTU, until the standby answers a call of 3 kB"},
	{serviceAnswer, "s", 5, "a node dies with a router, the sessions of both callees and the leading operator: the longest time without an answer for a caller of the examples, through the Service"},
	{serviceFailed, "calls", 0, "calls of these callers that failed"},
	{serviceEndpoints, "s", 4, "... until the router of that node is out of the Service"},
	{serviceStatus, "s", 30, "... until the status of the WampCluster names the node"},
	{releaseFailed, "calls", 0, "calls of the examples that failed during a release of the callees that never registers, and one that takes 15 s to start"},
	{releaseChanges, "changes", 1, "changes of the active instance meanwhile"},
	{restoreTime, "s", 60, "a namespace is restored without owner references, until the WampCluster is Ready"},
	{restoreRevocation, "s", 10, "... anonymous access is revoked, until its sessions have ended"},
	{operatorTakeover, "s", 1, "the operator and a router are killed at once, until the standby answers, with `exclusive: false`"},
	{operatorStatus, "s", 30, "... until the status of the WampCluster and of the WampProcedure is right again"},
	{apiTakeover, "s", 1, "the API server is down and a router is killed, until the standby answers, with `exclusive: false`"},
	{apiStatus, "s", 30, "the API server is back after 12 s, until the status is right again"},
	{apiRestarts, "pods", 0, "routers that were restarted meanwhile, beside the one that was killed"},
	{apiEdit, "s", 120, "a WampProcedure is created just after that outage, until it is Programmed"},
	{familiesTime, "s", 60, "a WampCluster whose Services have IPv6 alone is created, until calls over it are answered"},
	{certificateTime, "s", 10, "the Secret of the certificate is changed, until every router shows the new one to new connections"},
	{certificateFailed, "calls", 0, "calls over TLS that failed meanwhile"},
	{certificateRestarts, "pods", 0, "routers that were restarted for it"},
	{keyTime, "s", 20, "another gossip key is asked for, until all routers use it alone"},
	{keyFailed, "calls", 0, "calls that failed meanwhile"},
	{keyRestarts, "pods", 0, "routers that were restarted for it"},
	{secretTime, "s", 10, "the Secret of a principal is changed, until every router takes the new one alone"},
	{secretRestarts, "pods", 0, "routers that were restarted for it"},
	{policyTime, "s", 5, "`invoke` is changed with enforcement Override, until calls at every router follow it; the longest"},
	{procedureTime, "s", 5, "a deleted WampProcedure is created again, until it is Ready with the callees that stayed"},
	{procedureFailed, "calls", 0, "calls that failed while it was deleted and created again"},
	{upgradeRestarts, "pods", 0, "routers that were restarted by `helm upgrade` from the previous version with the router image pinned, by `helm rollback`, and by the same upgrade again"},
	{upgradeFailed, "calls", 0, "calls that failed meanwhile"},
	{mixedFailed, "calls", 0, "calls that failed while the routers of the previous version were replaced by those of this one, and back"},
	{uninstallTime, "s", 30, "the last WampCluster is deleted, until nothing of it is left"},
	{podNetworkService, "s", 15, "the pod network of each of three nodes fails in turn, with the leading operator: until the Service keeps all healthy routers, with either partitionPolicy"},
	{placementTime, "s", 120, "each of three nodes has been drained in turn, until no node has the majority of the routers"},
	{placementAnswer, "s", 7, "... then the node with the most routers dies: the longest time without an answer for a caller of the Go example"},
	{manyFailed, "calls", 0, "calls that failed while the routers were replaced under 500 WampServices and 2,000 WampProcedures"},
	{overloadUnused, "%", 25, "the shop's pool gets five times the calls that it can answer: its capacity that successful calls do not use"},
	{overloadRolloutUnused, "%", 30, "... while the routers get another image"},
	{overloadFailed, "calls", 0, "calls that failed meanwhile, other than those that the queue refused"},
}

func budget(name string) (Budget, bool) {
	for _, b := range Budgets {
		if b.Name == name {
			return b, true
		}
	}
	return Budget{}, false
}

func (b Budget) formatBound() string { return b.format(b.Bound) }

// format formats a measurement with the budget's unit.
func (b Budget) format(figure float64) string {
	return strconv.FormatFloat(math.Round(1000*figure)/1000, 'f', -1, 64) + " " + b.Unit
}
