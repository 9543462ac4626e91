package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/internal/textinput"
)

// contexts is the content of contexts.yaml: named connection settings, similar to the contexts of a kubeconfig.
type contexts struct {
	Current  string                       `yaml:"current,omitempty"`
	Contexts map[string]connection.Target `yaml:"contexts"`
	// EarlierSecrets names the contexts that used the file at their managedSecretPath before their log-in changed. Without an
	// entry, an unused file at that path may belong to the user, or to another contexts file in the same directory.
	EarlierSecrets map[string]bool `yaml:"earlierSecrets,omitempty"`

	// unknown holds a warning for each unknown key in the file. Such keys are not an error, because a later release may
	// write them.
	unknown []string
}

// contextsPath returns the path of the contexts file: $WAMP_CONFIG, or wamp/contexts.yaml in the user's configuration
// directory.
func contextsPath() (string, error) {
	if path := os.Getenv("WAMP_CONFIG"); path != "" {
		return path, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("no place for contexts, set WAMP_CONFIG: %w", err)
	}
	return filepath.Join(dir, "wamp", "contexts.yaml"), nil
}

// loadContexts reads the contexts file. A missing file is treated as empty.
func loadContexts() (*contexts, error) {
	c := &contexts{}
	path, err := contextsPath()
	if err != nil {
		// Without a home directory, as in a container, there are no saved contexts.
		if os.Getenv("HOME") == "" {
			return c, nil
		}
		return nil, err
	}
	text, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return c, nil
	case err != nil:
		return nil, err
	}
	text, line, err := textinput.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("%s:%d: %w", path, line, err)
	}
	if err := yaml.Unmarshal(text, c); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	c.unknown = unknownKeys(path, text)
	return c, nil
}

// unknownKeys describes each unknown key of a contexts file that is otherwise valid.
func unknownKeys(path string, text []byte) []string {
	strict := yaml.NewDecoder(bytes.NewReader(text))
	strict.KnownFields(true)
	refused, ok := errors.AsType[*yaml.TypeError](strict.Decode(&contexts{}))
	if !ok {
		return nil
	}
	var unknown []string
	for _, problem := range refused.Errors {
		field, _, _ := strings.Cut(problem, " not found in type ")
		unknown = append(unknown, fmt.Sprintf("%s: %s is not known and has no effect", path, field))
	}
	return unknown
}

func (c *contexts) warnOfUnknownKeys(cmd *cobra.Command) {
	for _, unknown := range c.unknown {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", unknown)
	}
}

func (c *contexts) save() error {
	path, err := contextsPath()
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(c)
	if err != nil {
		return err
	}
	// If path is a symbolic link, replace its target. If that fails, as in a read-only directory, replace the link itself.
	target, err := filepath.EvalSymlinks(path)
	if err == nil && isRegular(target) && writePrivateFile(target, text) == nil {
		return nil
	}
	return writePrivateFile(path, text)
}

func isRegular(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular()
}

// writePrivateFile atomically replaces the file at path, and makes it readable only by its owner.
func writePrivateFile(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) //nolint:errcheck // fails after a successful rename
	_, err = f.Write(content)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

func contextCommand(p *globalOptions) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "context",
		Short: "List or change saved addresses and log-ins",
		Long: `Lists the contexts: an address, a realm and a log-in under a name. The current one has a star. It
applies unless --context or WAMP_CONTEXT names another. Flags take precedence over it.

Contexts are stored in wamp/contexts.yaml in your configuration folder, or in the file that
WAMP_CONFIG names.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			saved, err := loadContexts()
			if err != nil {
				return err
			}
			saved.warnOfUnknownKeys(cmd)
			for _, name := range slices.Sorted(maps.Keys(saved.Contexts)) {
				target, mark := saved.Contexts[name].WithDefaults(connection.Target{Addresses: []string{connection.DefaultAddress}, Realm: connection.DefaultRealm, Method: "anonymous"}), " "
				if name == saved.Current {
					mark = "*"
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s %-12s  %s  %s  %s\n", mark, name, withoutPasswords(target.Addresses), target.Realm, strings.TrimSpace(target.Method+" "+target.AuthID))
			}
			return nil
		},
	}
	cmd.AddCommand(setCommand(p), useCommand(), removeCommand())
	return cmd
}

// withoutPasswords joins addresses with commas, and redacts their passwords. Each element may itself be a comma-separated
// list.
func withoutPasswords(addresses []string) string {
	all := dialing.SplitAddresses(strings.Join(addresses, ","))
	for i, address := range all {
		all[i] = dialing.Redact(strings.TrimSpace(address))
	}
	return strings.Join(all, ",")
}

func setCommand(p *globalOptions) *cobra.Command {
	return &cobra.Command{
		Use:   "set NAME",
		Short: "Save the connection flags as a context, and make it the current one",
		Long: `Saves the address, realm and log-in of the flags. What they leave out stays as it was. Without
--secret-file the secret of a new log-in is asked for, or read from standard input, and kept in a
file that only you may read.`,
		Example: `  wamp context set local --address ws://localhost:8080/ws
  wamp context set shop --address wss://shop.example/ws --realm shop --method scram --authid alice
  wamp context set shop --method ticket --authid alice < ticket`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: clientcmd.FirstArgument(completeContexts),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := args[0]
			if !validName.MatchString(name) {
				return fmt.Errorf("%q is no name for a context: write letters, digits, dots, dashes and underscores", name)
			}
			saved, err := loadContexts()
			if err != nil {
				return err
			}
			saved.warnOfUnknownKeys(cmd)
			before := saved.Contexts[name]
			target := p.fromFlags.WithDefaults(withResolvedPaths(before))
			if target.SecretFile, err = secretFile(cmd, name, p.fromFlags, before, target); err != nil {
				return err
			}
			if err := makeAbsolute(&target); err != nil {
				return err
			}
			if _, err := target.Login(p.secretPrompt(cmd, target.AuthID)); err != nil {
				return err
			}
			if err := saved.recordEarlierSecret(name, target); err != nil {
				return err
			}
			if saved.Contexts == nil {
				saved.Contexts = map[string]connection.Target{}
			}
			saved.Contexts[name], saved.Current = target, name
			return saved.save()
		},
	}
}

// makeAbsolute makes all file paths of a target absolute, so that they work from any directory.
func makeAbsolute(target *connection.Target) error {
	for _, path := range target.Files() {
		if *path == "" {
			continue
		}
		absolute, err := filepath.Abs(*path)
		if err != nil {
			return err
		}
		*path = absolute
	}
	return nil
}

// withResolvedPaths resolves a saved context's relative paths against the directory of the contexts file. A path that does
// not exist there stays relative to the working directory.
func withResolvedPaths(target connection.Target) connection.Target {
	contexts, err := contextsPath()
	if err != nil {
		return target
	}
	for _, path := range target.Files() {
		if *path == "" || filepath.IsAbs(*path) {
			continue
		}
		beside := filepath.Join(filepath.Dir(contexts), *path)
		if _, err := os.Stat(beside); err == nil {
			*path = beside
		}
	}
	return target
}

// secretFile returns the path of the secret file to save in a context, or "" if the method needs no secret. For a new log-in
// without --secret-file, it reads the secret from the terminal or standard input and writes the file.
func secretFile(cmd *cobra.Command, name string, flags, before, target connection.Target) (string, error) {
	switch {
	case target.Method == "" || target.Method == "anonymous" || target.Method == "tls":
		return "", nil
	case flags.SecretFile != "":
		return filepath.Abs(flags.SecretFile)
	case before.SecretFile != "" && before.Method == target.Method && before.AuthID == target.AuthID:
		// Only warn. Reading a new secret from standard input could consume the input of a calling script.
		if flags.Method != "" || flags.AuthID != "" {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: the saved secret stays; to change it, edit %s or pass --secret-file\n", target.SecretFile)
		}
		return target.SecretFile, nil
	}
	var secret string
	var err error
	if connection.StdinIsTerminal(cmd) {
		secret, err = connection.PromptForSecret(cmd, target.AuthID)
	} else {
		secret, err = connection.FirstLine(cmd)
	}
	if err != nil {
		return "", err
	}
	// An invalid log-in must not replace the saved secret.
	login := connection.Target{Method: target.Method, AuthID: target.AuthID}
	if _, err := login.Login(func() (string, error) { return secret, nil }); err != nil {
		return "", err
	}
	path, err := managedSecretPath(name)
	if err != nil {
		return "", err
	}
	return path, writePrivateFile(path, []byte(secret+"\n"))
}

// managedSecretPath returns the path at which "context set" stores the secret of a context. The path is absolute, so it can
// be compared with the context's SecretFile.
func managedSecretPath(name string) (string, error) {
	contexts, err := contextsPath()
	if err != nil {
		return "", err
	}
	return filepath.Abs(filepath.Join(filepath.Dir(contexts), "secrets", name))
}

// recordEarlierSecret adds a context to c.EarlierSecrets if its new target no longer uses the saved secret.
func (c *contexts) recordEarlierSecret(name string, target connection.Target) error {
	path, err := managedSecretPath(name)
	if err != nil {
		return err
	}
	if c.Contexts[name].SecretFile != path || target.SecretFile == path {
		return nil
	}
	if c.EarlierSecrets == nil {
		c.EarlierSecrets = map[string]bool{}
	}
	c.EarlierSecrets[name] = true
	return nil
}

func useCommand() *cobra.Command {
	return &cobra.Command{
		Use: "use NAME", Short: "Make a context the current one", Args: cobra.ExactArgs(1), ValidArgsFunction: clientcmd.FirstArgument(completeContexts),
		RunE: func(cmd *cobra.Command, args []string) error {
			return updateContexts(cmd, args[0], func(saved *contexts) error {
				saved.Current = args[0]
				return nil
			})
		},
	}
}

func removeCommand() *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Delete a context and its secret", Args: cobra.ExactArgs(1), ValidArgsFunction: clientcmd.FirstArgument(completeContexts),
		RunE: func(cmd *cobra.Command, args []string) error {
			return updateContexts(cmd, args[0], func(saved *contexts) error {
				if saved.Current == args[0] {
					saved.Current = ""
				}
				target := saved.Contexts[args[0]]
				delete(saved.Contexts, args[0])
				return saved.removeSecret(cmd, args[0], target)
			})
		},
	}
}

// removeSecret deletes the secret file that "context set" wrote for a removed context, even if the context has since changed
// its log-in. The file stays if another context uses it.
func (c *contexts) removeSecret(cmd *cobra.Command, name string, removed connection.Target) error {
	path, err := managedSecretPath(name)
	if err != nil {
		return err
	}
	usedEarlier := c.EarlierSecrets[name]
	delete(c.EarlierSecrets, name)
	// Keep anything that the user must have put there: a directory, a link, or a file that the context refers to by another
	// path or field.
	leftOver := validName.MatchString(name) && isRegular(path) && !usesFile(removed, path)
	if removed.SecretFile != path && !leftOver {
		return nil
	}
	for _, other := range c.Contexts {
		if usesFile(other, path) {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s stays, because another context uses it\n", path)
			return nil
		}
	}
	if leftOver && !usedEarlier {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s stays, because it is not known to belong to this context\n", path)
		return nil
	}
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// usesFile reports whether any file path of a saved context refers to the same file as path.
func usesFile(target connection.Target, path string) bool {
	wanted, err := os.Stat(path)
	if err != nil {
		return false
	}
	target = withResolvedPaths(target)
	return slices.ContainsFunc(target.Files(), func(name *string) bool {
		used, err := os.Stat(*name)
		return err == nil && os.SameFile(used, wanted)
	})
}

// updateContexts loads the contexts file, applies edit and saves the result. It fails if no context is called name.
func updateContexts(cmd *cobra.Command, name string, edit func(*contexts) error) error {
	saved, err := loadContexts()
	if err != nil {
		return err
	}
	saved.warnOfUnknownKeys(cmd)
	if _, ok := saved.Contexts[name]; !ok {
		return fmt.Errorf("there is no context %q: wamp context lists them", name)
	}
	if err := edit(saved); err != nil {
		return err
	}
	return saved.save()
}

func completeContexts(_ *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	saved, err := loadContexts()
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return clientcmd.Completions(slices.Collect(maps.Keys(saved.Contexts)))
}
