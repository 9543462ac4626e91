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

func checkCommand() *cobra.Command {
	var documents []string
	var file string
	var strict, externalSecrets bool
	cmd := &cobra.Command{
		Use:   "check [-f FILE ...] [--config FILE] [--strict] [--external-secrets]",
		Short: "Check documents or a configuration and report problems with file and line",
		Long: `Check documents or a configuration and report problems with file and line. With --config it also
opens what the configuration names: certificates, keys, the token, the folder of the Unix socket
and the documents, so run it where the router will run.

Warnings name what is valid but leaves a resource not Ready, leaves a port unprotected, or is
probably a mistake. With --strict they make the check fail. Documents of other kinds, such as a
Deployment, are skipped. A List, which kubectl get -o yaml prints, stands for its items.

A value that Kubernetes refuses and a router can serve is a warning. With -f it is an error if a
router would misread it, such as a fraction in place of a whole number.`,
		Example: "  wamp-router check -f config/samples\n  wamp-router check --strict --external-secrets -f deploy/\n  wamp-router check --config /etc/wamp/router/router.yaml",
		Args:    noArguments("-f"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if file == "" && len(documents) == 0 {
				return errors.New("check needs -f FILE, or --config FILE")
			}
			out := cmd.OutOrStdout()
			var warnings []string
			// Standard input may never end.
			docs, err := clientcmd.Interruptible(cmd.Context(), func() (docs *config.Documents, err error) {
				docs, warnings, err = load(file, documents)
				return docs, err
			})
			if err != nil {
				return err
			}
			// Values that a router would misread are errors only with -f. With --config alone they stay warnings, because
			// installed systemd units start the router only if that check passes.
			misread := docs.NotServedAsWritten()
			if len(documents) > 0 && len(misread) > 0 {
				return errors.Join(misread...)
			}
			if externalSecrets {
				var external []string
				warnings, external = withoutExternalSecrets(warnings, docs)
				for _, secret := range external {
					printNote(out, "Secret "+secret+" must come from elsewhere")
				}
			}
			var fetchedKeys []string
			// With --config, the router runs without an operator that could fetch token issuers' keys.
			if externalSecrets && file == "" {
				warnings, fetchedKeys = withoutFetchedKeys(warnings)
			}
			warn(out, warnings)
			noteMisread(out, file)
			for _, realm := range docs.Realms {
				for _, narrowed := range realm.NarrowedPermissions() {
					printNote(out, "realm "+realm.Spec.Realm+": "+narrowed)
				}
			}
			for _, note := range slices.Concat(fetchedKeys, placeholderNotes(docs), undeclaredNames(docs), hangingCallNotes(docs), queueNotes(docs), poolNotes(docs), proxyNotes(file, docs), docs.Ignored) {
				printNote(out, note)
			}
			if docs.Refused > 0 {
				return fmt.Errorf("%s to another namespace would be refused", phrase.Count(docs.Refused, "reference"))
			}
			if strict && len(warnings) > 0 {
				return fmt.Errorf("%s, and --strict allows none", phrase.Count(len(warnings), "warning"))
			}
			if file != "" {
				fmt.Fprintf(out, "%s is good\n", file)
			}
			fmt.Fprintln(out, "good:", countDocuments(docs))
			return nil
		},
	}
	cmd.Flags().StringSliceVarP(&documents, "filename", "f", nil, "file or folder of documents, or - for standard input; may be repeated")
	cmd.Flags().StringVarP(&file, "config", "c", "", "RouterConfiguration; the documents that it names are checked too")
	cmd.Flags().BoolVar(&strict, "strict", false, "fail if there is a warning")
	cmd.Flags().BoolVar(&externalSecrets, "external-secrets", false, "do not warn of Secrets that are not among the documents")
	return cmd
}

// countDocuments returns a text such as "1 realm, 2 procedures".
func countDocuments(docs *config.Documents) string {
	text := phrase.Count(len(docs.Realms), "realm") + ", " + phrase.Count(len(docs.Procedures), "procedure")
	if len(docs.Services) > 0 {
		text += ", " + phrase.Count(len(docs.Services), "service")
	}
	return text
}

// load reads the manifests at the given paths. If file names a RouterConfiguration, load also checks it and reads the
// manifests that it lists. It returns the manifests and all warnings.
func load(file string, documents []string) (*config.Documents, []string, error) {
	if file == "" {
		docs, err := loadManifests(documents, nil)
		if err != nil {
			return nil, nil, err
		}
		// Without a WampCluster, the size is in a file that only --config names.
		partitioning, _ := docs.Partitioning(config.Routers{})
		return docs, append(partitionWarnings(partitioning), warningsOf(docs)...), nil
	}
	cfg, err := config.LoadRouter(file)
	if err != nil {
		return nil, nil, err
	}
	if err := config.CheckFiles(cfg); err != nil {
		return nil, nil, err
	}
	var unknown []string
	peersFile := config.PeersFile(file)
	peers, err := config.LoadPeers(peersFile, func(field string) {
		unknown = append(unknown, fmt.Sprintf("%s: %s is not known and has no effect", peersFile, field))
	})
	if err != nil {
		return nil, nil, err
	}
	docs, err := loadManifests(documents, cfg.Documents)
	if err != nil {
		return nil, nil, err
	}
	if err := docs.CheckTLS(cfg); err != nil {
		return nil, nil, &config.Problem{File: file, Path: "tls", Message: err.Error()}
	}
	routers := config.Routers{Peers: int(peers.Replicas)}
	if cfg.Cluster == nil {
		routers.Fixed = 1
	}
	partitioning, err := docs.Partitioning(routers)
	if err != nil {
		return nil, nil, &config.Problem{File: file, Path: "cluster", Message: err.Error()}
	}
	warnings := slices.Concat(unknown, exposureWarnings(cfg, docs), partitionWarnings(partitioning),
		replicaCountWarnings(peers, docs), ordinalWarnings(cfg, peers, partitioning))
	return docs, slices.Concat(warnings, exemptionWarnings(cfg, docs), warningsOf(docs)), nil
}

// loadManifests reads the manifests that -f gives, where "-" means standard input, and those that a RouterConfiguration lists.
func loadManifests(given, configured []string) (*config.Documents, error) {
	if !slices.Contains(given, "-") {
		return config.LoadDocuments(slices.Concat(given, configured))
	}
	paths := slices.DeleteFunc(slices.Clone(given), func(path string) bool { return path == "-" })
	return config.LoadDocumentsWithInput("standard input", os.Stdin, slices.Concat(paths, configured))
}

// warningsOf returns warnings about settings in docs that are valid, but leave a resource not Ready or are probably a
// mistake.
func warningsOf(docs *config.Documents) []string {
	var warnings []string
	for _, realm := range docs.Realms {
		for _, problem := range auth.CompileWith(realm, auth.Options{Secret: docs.Secret}).Problems() {
			warnings = append(warnings, problem.String())
		}
	}
	if len(docs.Realms) == 0 {
		warnings = append(warnings, "there is no WampRealm among the documents: nobody can join")
	}
	return slices.Concat(warnings, router.OutgoingProblems(docs), docs.Warnings(), docs.Unknown)
}

func warn(out io.Writer, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintln(out, "warning:", printable(warning))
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
