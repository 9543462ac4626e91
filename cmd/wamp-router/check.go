package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// inputName is the file name of standard input in findings.
const inputName = "standard input"

// checkOptions holds the flags of the command check.
type checkOptions struct {
	documents               []string
	file                    string
	strict, externalSecrets bool
}

// checkedCluster holds the manifests of one cluster, their warnings, and the notes about its router's configuration.
type checkedCluster struct {
	config.ClusterDocuments
	warnings []error
	notes    []string
	// trustedProxies is that field of the router's configuration, which may be in a pipe that can be read only once.
	trustedProxies []string
}

func checkCommand() *cobra.Command {
	var o checkOptions
	cmd := &cobra.Command{
		Use:   "check [-f FILE ...] [--config FILE] [--strict] [--external-secrets]",
		Short: "Check documents or a configuration and report problems with file and line",
		Long: `Check documents or a configuration and report problems with file and line. With --config it also
opens what the configuration names: certificates, keys, the token, the folder of the Unix socket
and the documents, so run it where the router will run.

Warnings name what is valid but leaves a resource not Ready, leaves a port unprotected, or is
probably a mistake. With --strict they make the check fail. Documents of other kinds, such as a
Deployment, are skipped. A List, which kubectl get -o yaml prints, stands for its items. Without
--config, each WampCluster is checked with the resources that refer to it.

A value that Kubernetes refuses and a router can serve is a warning. With -f it is an error if a
router would misread it, such as a word that is not among the values of its field.`,
		Example: "  wamp-router check -f config/samples\n  wamp-router check --strict --external-secrets -f deploy/\n" +
			"  kubectl get wamp,hpa -A -o yaml | wamp-router check --external-secrets -f -\n  wamp-router check --config /etc/wamp/router/router.yaml",
		Args: noArguments("-f"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.file == "" && len(o.documents) == 0 {
				return errors.New("check needs -f FILE, or --config FILE")
			}
			// Standard input may never end.
			clusters, err := clientcmd.Interruptible(cmd.Context(), func() ([]checkedCluster, error) { return load(o.file, o.documents) })
			if err != nil {
				return err
			}
			return o.reportAll(cmd.OutOrStdout(), clusters)
		},
	}
	cmd.Flags().StringSliceVarP(&o.documents, "filename", "f", nil, "file or folder of documents, or - for standard input; may be repeated")
	cmd.Flags().StringVarP(&o.file, "config", "c", "", "RouterConfiguration; the documents that it names are checked too")
	cmd.Flags().BoolVar(&o.strict, "strict", false, "fail if there is a warning")
	cmd.Flags().BoolVar(&o.externalSecrets, "external-secrets", false, "do not warn of Secrets that are not among the documents")
	return cmd
}

// reportAll prints the findings of each cluster, under its name if there are several. A failure of one cluster does not hide
// the findings of the others.
func (o *checkOptions) reportAll(out io.Writer, clusters []checkedCluster) error {
	if len(clusters) == 1 {
		return o.report(out, &clusters[0])
	}
	var errs []error
	for i := range clusters {
		title := "WampCluster " + clusters[i].Name
		fmt.Fprintf(out, "%s:\n", printable(title))
		if err := o.report(out, &clusters[i]); err != nil {
			fmt.Fprintln(out, "failed: see the errors at the end")
			errs = append(errs, fmt.Errorf("%s: %w", title, err))
		}
		fmt.Fprintln(out)
	}
	return errors.Join(errs...)
}

// report prints the findings of one cluster, and returns an error if they make the check fail.
func (o *checkOptions) report(out io.Writer, c *checkedCluster) error {
	if c.Err != nil {
		return c.Err
	}
	docs := c.Documents
	warnings := c.warnings
	// Values that a router would misread are errors only with -f. With --config alone they stay warnings, because
	// installed systemd units start the router only if that check passes.
	misread := docs.NotServedAsWritten()
	if len(o.documents) > 0 && len(misread) > 0 {
		return errors.Join(misread...)
	}
	if o.externalSecrets {
		var external []string
		warnings, external = withoutExternalSecrets(warnings, docs)
		for _, secret := range external {
			printNote(out, "Secret "+secret+" must come from elsewhere")
		}
	}
	var fetchedKeys []string
	// With --config, the router runs without an operator that could fetch token issuers' keys.
	if o.externalSecrets && o.file == "" {
		warnings, fetchedKeys = withoutFetchedKeys(warnings)
	}
	warn(out, warnings)
	noteMisread(out, o.file)
	for _, realm := range docs.Realms {
		for _, narrowed := range realm.NarrowedPermissions() {
			printNote(out, "realm "+realm.Spec.Realm+": "+narrowed)
		}
	}
	for _, note := range slices.Concat(fetchedKeys, placeholderNotes(docs), undeclaredNames(docs), queueNotes(docs),
		poolNotes(docs), proxyNotes(c.trustedProxies, docs), c.notes, docs.Notes, docs.Ignored) {
		printNote(out, note)
	}
	if docs.Refused > 0 {
		return fmt.Errorf("%s to another namespace would be refused", phrase.Count(docs.Refused, "reference"))
	}
	if o.strict && len(warnings) > 0 {
		return fmt.Errorf("%s, and --strict allows none", phrase.Count(len(warnings), "warning"))
	}
	if o.file != "" {
		fmt.Fprintf(out, "%s is good\n", o.file)
	}
	fmt.Fprintln(out, "good:", countDocuments(docs))
	return nil
}

// countDocuments returns a text such as "1 realm, 2 procedures".
func countDocuments(docs *config.Documents) string {
	text := phrase.Count(len(docs.Realms), "realm") + ", " + phrase.Count(len(docs.Procedures), "procedure")
	if len(docs.Services) > 0 {
		text += ", " + phrase.Count(len(docs.Services), "service")
	}
	return text
}

// load reads the manifests at the given paths, where "-" means standard input. If file names a RouterConfiguration, they
// and the manifests that it lists must all belong to that router's cluster.
func load(file string, documents []string) ([]checkedCluster, error) {
	var input io.Reader
	if slices.Contains(documents, "-") {
		input = os.Stdin
	}
	paths := slices.DeleteFunc(slices.Clone(documents), func(path string) bool { return path == "-" })
	if file != "" {
		cluster, err := loadRouter(file, input, paths)
		return []checkedCluster{cluster}, err
	}
	loaded, err := config.LoadByCluster(inputName, input, paths)
	clusters := make([]checkedCluster, len(loaded))
	for i, c := range loaded {
		clusters[i].ClusterDocuments = c
		if c.Err == nil {
			// Without a WampCluster, the size is in a file that only --config names.
			partitioning, _ := c.Documents.Partitioning(config.Routers{})
			clusters[i].warnings = append(asErrors(partitionWarnings("", c.Documents, partitioning)), warningsOf(c.Documents)...)
		}
	}
	return clusters, err
}

// loadRouter checks the RouterConfiguration in file, with the manifests in input, at paths, and in the files that it lists.
// input may be nil.
func loadRouter(file string, input io.Reader, paths []string) (checkedCluster, error) {
	cfg, err := config.LoadRouter(file)
	if err != nil {
		return checkedCluster{}, err
	}
	if err := config.CheckFiles(cfg); err != nil {
		return checkedCluster{}, err
	}
	var unknown []string
	peersFile := config.PeersFile(file)
	peers, err := config.LoadPeers(peersFile, func(field string) {
		unknown = append(unknown, fmt.Sprintf("%s: %s is not known and has no effect", peersFile, field))
	})
	if err != nil {
		return checkedCluster{}, err
	}
	docs, err := config.LoadDocumentsWithInput(inputName, input, slices.Concat(paths, cfg.Documents))
	if err != nil {
		return checkedCluster{}, err
	}
	if err := docs.CheckTLS(cfg); err != nil {
		return checkedCluster{}, config.ProblemIn(file, "tls", err.Error())
	}
	routers := config.Routers{Peers: int(peers.Replicas)}
	if cfg.Cluster == nil {
		routers.Fixed = 1
	}
	partitioning, err := docs.Partitioning(routers)
	if err != nil {
		return checkedCluster{}, config.ProblemIn(file, "cluster", err.Error())
	}
	warnings := slices.Concat(unknown, exposureWarnings(cfg, docs), partitionWarnings(peersFile, docs, partitioning),
		replicaCountWarnings(peers, docs), ordinalWarnings(cfg, peers, partitioning), exemptionWarnings(cfg, docs))
	return checkedCluster{
		Documents:      docs,
		trustedProxies: cfg.TrustedProxies,
		warnings:       append(asErrors(warnings), warningsOf(docs)...),
		notes:          append(config.RouterNotes(file, cfg), coldStartNotes(file, peers, partitioning)...),
	}, nil
}

// warningsOf returns warnings about settings in docs that are valid, but leave a resource not Ready or are probably a
// mistake.
func warningsOf(docs *config.Documents) []error {
	var warnings []error
	for _, realm := range docs.Realms {
		for _, problem := range auth.CompileWith(realm, auth.Options{Secret: docs.Secret}).Problems() {
			warnings = append(warnings, problem)
		}
	}
	if len(docs.Realms) == 0 {
		warnings = append(warnings, errors.New("there is no WampRealm among the documents: nobody can join"))
	}
	return slices.Concat(warnings, router.OutgoingProblems(docs), asErrors(docs.Warnings()), asErrors(docs.Unknown))
}

func asErrors(messages []string) []error {
	errs := make([]error, len(messages))
	for i, message := range messages {
		errs[i] = errors.New(message)
	}
	return errs
}

func warn(out io.Writer, warnings []error) {
	for _, warning := range warnings {
		fmt.Fprintln(out, "warning:", printable(warning.Error()))
	}
}

func printNote(out io.Writer, text string) { fmt.Fprintln(out, "note:", printable(text)) }

// printable escapes the control characters in a message, which may quote a file that someone else has written.
func printable(text string) string { return terminal.Printable(text, "\n\t") }

// noteMisread prints a note for each value in the configuration file that a router would not read as written. They are notes
// rather than warnings, so that --strict keeps accepting files that routers already run with.
func noteMisread(out io.Writer, file string) {
	if file == "" {
		return
	}
	for _, misread := range config.Misread(file) {
		printNote(out, misread.Error())
	}
}
