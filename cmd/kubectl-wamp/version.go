package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
)

func versionCommand(p *plugin) *cobra.Command {
	onlyClient, allNamespaces := false, false
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the versions of kubectl wamp, the operator and the routers",
		Long: `Prints the version of kubectl wamp, the image and state of the operator, and the versions
that the routers of the WampClusters in the namespace report.`,
		Example: `  kubectl wamp version -A
  kubectl wamp version --client`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			v := &render.Versions{Client: versionString()}
			if !onlyClient {
				if err := p.versions(cmd, v, allNamespaces); err != nil {
					// Print the plugin's version to standard error, so that a script cannot mistake it for the complete
					// output.
					cmd.PrintErrln("kubectl-wamp", v.Client)
					return err
				}
			}
			return p.print(cmd.OutOrStdout(), v)
		},
	}
	cmd.Flags().BoolVar(&onlyClient, "client", false, "print only the version of kubectl wamp, without connecting to a cluster")
	cmd.Flags().BoolVarP(&allNamespaces, "all-namespaces", "A", false, "include the routers of all namespaces")
	p.outputFlag(cmd)
	return cmd
}

// operatorLabels selects the operator's Deployment and pods, with any installation method.
var operatorLabels = client.MatchingLabels{"app.kubernetes.io/name": "wamp-operator"}

func (p *plugin) versions(cmd *cobra.Command, v *render.Versions, allNamespaces bool) error {
	s, err := p.connect(p)
	if err != nil {
		return err
	}
	ctx := cmd.Context()
	var deployments appsv1.DeploymentList
	switch err := s.Client.List(ctx, &deployments, operatorLabels); {
	case apierrors.IsForbidden(err):
		v.Notes = append(v.Notes, "Listing Deployments in all namespaces is forbidden: it is not known whether an operator is running.")
	case err != nil:
		return err
	case len(deployments.Items) == 0:
		v.Notes = append(v.Notes, "No Deployment of the operator found: changes of WampClusters, WampRealms and WampProcedures have no effect.")
	}
	for i := range deployments.Items {
		d := &deployments.Items[i]
		o := render.Operator{Namespace: d.Namespace, Name: d.Name, Ready: d.Status.ReadyReplicas, Replicas: 1}
		if d.Spec.Replicas != nil {
			o.Replicas = *d.Spec.Replicas
		}
		if containers := d.Spec.Template.Spec.Containers; len(containers) > 0 {
			o.Image = containers[0].Image
		}
		v.Operators = append(v.Operators, o)
	}
	slices.SortFunc(v.Operators, func(a, b render.Operator) int { return strings.Compare(a.Namespace+"/"+a.Name, b.Namespace+"/"+b.Name) })
	clusters, err := s.clusters(ctx, allNamespaces)
	if err != nil {
		return err
	}
	for i := range clusters {
		c, err := s.ReadCluster(ctx, client.ObjectKeyFromObject(&clusters[i]))
		if err != nil {
			return err
		}
		v.Clusters = append(v.Clusters, render.NewRouterVersions(c))
		if c.QueryError != "" {
			v.Notes = append(v.Notes, "The routers of "+clusters[i].Namespace+"/"+clusters[i].Name+" did not report their versions: "+c.QueryError+".")
		}
	}
	return nil
}
