package config

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ClusterDocuments is the result of [LoadByCluster] for one WampCluster.
type ClusterDocuments struct {
	// Name is the WampCluster's NAMESPACE/NAME, or its NAME if the manifests have no namespace. It may be empty if this is
	// the only result.
	Name string
	// Documents holds the WampCluster, the resources that refer to it, and all Secrets. It is nil if Err is set.
	Documents *Documents
	// Err joins the problems ([Problem]) of these resources.
	Err error
}

// LoadByCluster is like [LoadDocumentsWithInput] for manifests that may belong to several WampClusters, such as the output
// of "kubectl get wamp --all-namespaces -o yaml". input may be nil. There is at least one result, unless the error is set
// because a file, a Secret or a document's kind is invalid, or a resource beside several WampClusters has no clusterRef.
func LoadByCluster(name string, input io.Reader, paths []string) ([]ClusterDocuments, error) {
	files, err := readWithInput(name, input, paths)
	if err != nil {
		return nil, err
	}
	skipped := skippedJSONNotes(paths, files)
	common := newParser(&Documents{Hash: hash(files), Ignored: skipped, Skipped: slices.Clone(skipped)})
	common.defersResources = true
	for _, f := range files {
		common.file(f)
	}
	groups := groupByCluster(common.deferred)
	if len(groups) > 1 && groups[1].hasCluster {
		common.requireClusterRefs()
	}
	problems := common.problems
	results := make([]ClusterDocuments, len(groups))
	for i, g := range groups {
		docs := *common.docs
		if i > 0 { // the findings that concern no WampCluster appear once
			docs.Ignored = nil
			docs.Skipped = nil
			docs.advice = nil
		}
		p := newParser(&docs)
		p.autoscalers = common.autoscalers
		// The first group has a WampCluster if any group has one.
		p.group(g, groups[0].hasCluster && !g.hasCluster)
		problems = append(problems, p.problems...)
		results[i].Name = g.name()
		results[i].Documents, results[i].Err = p.finish()
	}
	if len(common.problems) > 0 {
		return nil, joinProblems(problems)
	}
	return results, nil
}

// requireClusterRefs adds a problem for each deferred resource without a clusterRef.
func (p *parser) requireClusterRefs() {
	for _, r := range p.deferred {
		if r.omitsClusterRef() {
			p.problems = append(p.problems, r.doc.problem(clusterRefPath, "this field is required, because the documents have several WampClusters"))
		}
	}
}

// deferredResource is a WampCluster, WampRealm, WampProcedure or WampService that is not decoded yet.
type deferredResource struct {
	file file
	doc  *document
}

func (r deferredResource) isCluster() bool { return r.doc.text("kind") == v1alpha1.KindWampCluster }

func (r deferredResource) omitsClusterRef() bool { return !r.isCluster() && r.doc.omitsClusterRef() }

// cluster returns the name of the WampCluster that r is or refers to.
func (r deferredResource) cluster() types.NamespacedName {
	namespace := r.doc.text("metadata.namespace")
	if r.isCluster() {
		return types.NamespacedName{Namespace: namespace, Name: r.doc.text("metadata.name")}
	}
	return types.NamespacedName{Namespace: cmp.Or(r.doc.text("spec.clusterRef.namespace"), namespace), Name: r.doc.text("spec.clusterRef.name")}
}

// clusterGroup holds the resources of one WampCluster, in the order of the files.
type clusterGroup struct {
	key        types.NamespacedName
	hasCluster bool
	resources  []deferredResource
}

func (g *clusterGroup) name() string { return strings.TrimPrefix(g.key.String(), "/") }

// groupByCluster returns at least one group. Those with a WampCluster come first.
func groupByCluster(resources []deferredResource) (groups []*clusterGroup) {
	for _, r := range resources {
		if r.isCluster() && !slices.ContainsFunc(groups, func(g *clusterGroup) bool { return g.key == r.cluster() }) {
			groups = append(groups, &clusterGroup{key: r.cluster(), hasCluster: true})
		}
	}
	for _, r := range resources {
		if r.doc.isStored() && !r.omitsClusterRef() && len(groupsOf(groups, r.cluster())) == 0 {
			groups = append(groups, &clusterGroup{key: r.cluster()})
		}
	}
	if len(groups) == 0 {
		groups = append(groups, &clusterGroup{})
	}
	for _, r := range resources {
		found := groupsOf(groups, r.cluster())
		if r.omitsClusterRef() {
			found = groups[:1]
		}
		if len(found) == 0 {
			// With a single group, a reference to another WampCluster is probably a typo, which adviseOnCluster names.
			if len(groups) > 1 {
				groups = append(groups, &clusterGroup{key: r.cluster()})
			}
			found = groups[len(groups)-1:]
		}
		for _, g := range found {
			g.resources = append(g.resources, r)
		}
	}
	return groups
}

// groupsOf returns the group with the given key, or else all groups that the key can mean.
func groupsOf(groups []*clusterGroup, key types.NamespacedName) (found []*clusterGroup) {
	for _, g := range groups {
		if g.key == key {
			return []*clusterGroup{g}
		}
		if g.key.Name == key.Name && !namespacesDiffer(g.key.Namespace, key.Namespace) {
			found = append(found, g)
		}
	}
	return found
}

// group decodes the resources of g. It leaves out those that the operator has refused for a conflict, because their errors
// would hide all other findings of a cluster that works.
func (p *parser) group(g *clusterGroup, lacksCluster bool) {
	for _, r := range g.resources {
		if lacksCluster {
			p.docs.warn(r.doc, clusterRefPath, "there is no WampCluster %s among the documents", g.name())
		}
		if conflict := reportedConflict(r.doc); conflict != "" {
			p.docs.warn(r.doc, "status.conditions", "%s is not served: %s", r.doc.title(), conflict)
			continue
		}
		p.document(r.file, r.doc)
	}
}

// reportedConflict returns the message with which the operator has refused a resource in favor of an older one, or "".
func reportedConflict(doc *document) string {
	for _, condition := range valueOf(doc.Node, "status.conditions").Content {
		if valueOf(condition, "type").Value == v1alpha1.ConditionAccepted && valueOf(condition, "reason").Value == "Conflict" {
			return valueOf(condition, "message").Value
		}
	}
	return ""
}
