package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/router/config/convert"
)

// maxConfiguration is the maximum size in bytes of the input file of "convert".
const maxConfiguration = 16 << 20

func convertCommand() *cobra.Command {
	in := convert.Input{LookupEnv: os.LookupEnv}
	cmd := &cobra.Command{
		Use:   "convert FILE",
		Short: "Convert a configuration of Crossbar.io, nexus or Bondy into resources",
		Long: `Convert a configuration of another router into resources: config.json or config.yaml of
Crossbar.io, nexus.json, or security_config.json of Bondy.

The resources are written to standard output, with comments for all that has no counterpart. What
needs your attention is written to standard error. FILE can be - for standard input.`,
		Example: `  wamp-router convert .crossbar/config.json > shop.yaml
  wamp-router check -f shop.yaml
  wamp-router dev -f shop.yaml`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return errors.New("convert needs one file, for example: wamp-router convert config.json > shop.yaml")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var err error
			if in.Name, in.Content, err = readConfiguration(cmd.Context(), args[0], cmd.InOrStdin()); err != nil {
				return err
			}
			if args[0] != "-" {
				in.Folder = filepath.Dir(args[0])
			}
			result, err := convert.Convert(in)
			if err != nil {
				return err
			}
			for _, hint := range result.Hints {
				fmt.Fprintln(cmd.ErrOrStderr(), "note:", hint)
			}
			_, err = cmd.OutOrStdout().Write(result.Documents)
			return err
		},
	}
	cmd.Flags().StringVar(&in.Cluster, "name", "", "name of the WampCluster (default: made of the first realm)")
	return cmd
}

// readConfiguration returns the name and the content of a file, or of standard input for "-".
func readConfiguration(ctx context.Context, path string, in io.Reader) (name string, content []byte, err error) {
	if name = path; path == "-" {
		name = "standard input"
	} else {
		file, err := os.Open(path)
		if err != nil {
			return "", nil, err
		}
		defer file.Close()
		if about, err := file.Stat(); err == nil && about.IsDir() {
			return "", nil, fmt.Errorf("%s is a folder: name the file in it, for example %s", path, filepath.Join(path, "config.json"))
		}
		in = file
	}
	content, err = clientcmd.Interruptible(ctx, func() ([]byte, error) { return io.ReadAll(io.LimitReader(in, maxConfiguration+1)) })
	if err == nil && len(content) > maxConfiguration {
		err = fmt.Errorf("%s has more than %d MiB", name, maxConfiguration>>20)
	}
	return name, content, err
}
