package lab

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/wamp-operator/wamp-operator/test/internal/diagnosis"
)

// Status runs `wamp status` against all replicas, from the clients' network namespace. program is the path of the wamp
// executable.
func (l *Lab) Status(ctx context.Context, program string) (diagnosis.Status, error) {
	var admins []string
	names := map[string]string{}
	for _, r := range l.Replicas {
		admins = append(admins, adminAddress(r.number))
		names[adminAddress(r.number)] = r.Name
	}
	cmd := exec.CommandContext(ctx, program, "status", "-o", "json", "--admin", strings.Join(admins, ","),
		"--admin-token-file", filepath.Join(l.cfg.Dir, adminTokenFile))
	cmd.Env = []string{"WAMP_CONFIG=" + filepath.Join(l.cfg.Dir, "contexts.yaml")}
	var stdout, stderr strings.Builder
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := l.Run(cmd); err != nil {
		return nil, err
	}
	exit := cmd.Wait()
	status, err := diagnosis.Parse(stdout.String(), names)
	if err != nil {
		return nil, fmt.Errorf("%w: %s", errors.Join(err, exit), &stderr)
	}
	return status, l.write("status.json", []byte(stdout.String()))
}

func adminAddress(replica int) string {
	return fmt.Sprintf("%s.%d.2:%d", clientNets, replica+1, adminPort)
}
