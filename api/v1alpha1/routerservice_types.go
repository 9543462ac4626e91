package v1alpha1

import "strings"

// RouterFeature names a part of the API that not every release of the router supports.
type RouterFeature string

const (
	// FeatureServices is the kind WampService.
	FeatureServices RouterFeature = "services"
	// FeatureLeases is failover.leaseDuration.
	FeatureLeases RouterFeature = "leases"
	// FeaturePreferPatterns is '*' in failover.prefer.
	FeaturePreferPatterns RouterFeature = "preferPatterns"
	// FeatureTraffic is the field traffic.
	FeatureTraffic RouterFeature = "traffic"
	// FeatureOptionalProcedures is optional in an entry of a WampService's procedures.
	FeatureOptionalProcedures RouterFeature = "optionalProcedures"
	// FeatureDuringHandover is the field duringHandover.
	FeatureDuringHandover RouterFeature = "duringHandover"
	// FeaturePools is the fields queue, reroute, instanceConcurrency and outlierDetection.errors.
	FeaturePools RouterFeature = "pools"
	// FeatureQueueShare is the field queue.share.
	FeatureQueueShare RouterFeature = "queueShare"
	// FeatureScalesToZero is the field scalesToZero.
	FeatureScalesToZero RouterFeature = "scalesToZero"
)

// MaxMissingProcedures is how many missing procedures a RouterServiceState and the status of a WampService name.
const MaxMissingProcedures = 20

// MaxLackedProcedures is how many lacked procedures a RouterInstanceState and an InstanceStatus name.
const MaxLackedProcedures = 5

// URIList is a list of URIs, separated by spaces. Unlike a slice, it keeps the structs that have it comparable.
type URIList string

// NewURIList returns the list of some URIs.
func NewURIList(uris ...string) URIList { return URIList(strings.Join(uris, " ")) }

// URIs returns the elements of the list.
func (l URIList) URIs() []string { return strings.Fields(string(l)) }

// RouterServiceState is one WampService in the state stream. Its size does not depend on the number of procedures.
type RouterServiceState struct {
	// Service is the WampService.ID.
	Service string           `json:"service"`
	Realm   string           `json:"realm"`
	Invoke  InvocationPolicy `json:"invoke"`
	// Exclusive reports that the service is exclusive, by its spec or by default.
	Exclusive bool `json:"exclusive,omitempty"`
	// Procedures is the number of procedures that at least one instance has registered.
	Procedures int `json:"procedures,omitempty"`
	// Instances are the sessions that have registered a procedure of the service, sorted by stamp, at most
	// MaxRouterCallees. The active instance is always listed. Omitted is the number of further instances.
	Instances []RouterInstanceState `json:"instances,omitempty"`
	Omitted   int                   `json:"omitted,omitempty"`
	// ChangedAgo is the age of the change, in microseconds, when this line of a stream is written. The first line
	// does not have it.
	ChangedAgo int64 `json:"changedAgo,omitempty"`
	// Active is the stamp of the active instance of single, first or last, or during a change that of the next one.
	// It is 0 if there is none.
	Active uint64 `json:"active,omitempty"`
	// Term identifies the activation of that instance. It is 0 until the instance is activated.
	Term uint64 `json:"term,omitempty"`
	// Lease is the state of the active instance's lease. A renewal is not a change.
	Lease LeaseState `json:"lease,omitempty"`
	// ActiveChanges are the last changes of the active instance, at most 8, the oldest first.
	ActiveChanges []RouterActiveChange `json:"activeChanges,omitempty"`
	// Missing are the URIs of the procedures that are not served, sorted, at most MaxMissingProcedures. They are
	// those that an exact entry of spec.procedures names or any instance has registered, and that the active
	// instance has not registered; with roundrobin and random, that only drained instances have, or none. Optional
	// procedures are left out. MissingCount counts all.
	Missing      []string `json:"missing,omitempty"`
	MissingCount int      `json:"missingCount,omitempty"`
	// Limitations has a sentence for each guarantee of the service that does not hold at present, with its cause,
	// such as a router of an earlier release. At most 8.
	Limitations []string `json:"limitations,omitempty"`
	// Comparisons has an entry for each ordered pair of different values of ProcedureSet, among the first 8 values in
	// Instances.
	Comparisons []RouterSetComparison `json:"comparisons,omitempty"`
}

// RouterSetComparison is what the instances with one ProcedureSet lack of the instances with another.
type RouterSetComparison struct {
	Set   string `json:"set"`
	Other string `json:"other"`
	// Lacks is the number of procedures that Other has and Set has not. Optional procedures do not count. Lacked are
	// the first of their URIs, sorted, at most MaxLackedProcedures.
	Lacks  int     `json:"lacks,omitempty"`
	Lacked URIList `json:"lacked,omitempty"`
}

// RouterInstanceState is one instance of a service: a session with its registrations. Its Stamp is the same on all
// routers, and its EjectedUntil is the latest of its registrations.
type RouterInstanceState struct {
	RouterCalleeState `json:",inline"`
	// Procedures is the number of procedures of the service that the instance has registered.
	Procedures int `json:"procedures,omitempty"`
	// ProcedureSet is a fingerprint of these procedures, the same on all routers. Two instances with the same value
	// lack nothing of each other. Routers before 0.6.0 leave it empty.
	ProcedureSet string `json:"procedureSet,omitempty"`
	// Lacks is the number of procedures that are served and that this instance has not registered. Served are those of
	// the active instance; with roundrobin and random, those of all instances that are not drained. Optional procedures
	// do not count. Lacked are the first of their URIs, sorted, at most MaxLackedProcedures.
	Lacks  int     `json:"lacks,omitempty"`
	Lacked URIList `json:"lacked,omitempty"`
	// LacksListed and LackedListed are the same for the procedures that an exact entry of spec.procedures names,
	// whether or not they are served.
	LacksListed  int     `json:"lacksListed,omitempty"`
	LackedListed URIList `json:"lackedListed,omitempty"`
}
