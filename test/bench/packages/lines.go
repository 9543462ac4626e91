package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

const (
	lineCount  = 100_000
	lineTopic  = "bench.lines"
	lineRounds = 3 // at most, because each takes seconds
)

// compareLines measures whole runs of wamp publish --lines, and of a loop that publishes the same lines with nats.go.
func (s *servers) compareLines(ctx context.Context) (comparison, error) {
	line, err := json.Marshal(newRecords(1)[0])
	if err != nil {
		return comparison{}, err
	}
	file := filepath.Join(s.dir, "lines")
	if err := os.WriteFile(file, bytes.Repeat(append(line, '\n'), lineCount), 0o600); err != nil {
		return comparison{}, err
	}
	timed := func(program string, args ...string) measurement {
		return func() (time.Duration, error) {
			input, err := os.Open(file)
			if err != nil {
				return 0, err
			}
			defer input.Close()
			cmd := exec.CommandContext(ctx, program, args...)
			cmd.Env = s.clientEnv()
			cmd.Stdin = input
			return runToEnd(cmd)
		}
	}
	ours := timed(filepath.Join(s.bin, "wamp"), "publish", lineTopic, "--lines")
	return alternate(min(s.rounds, lineRounds), ours, timed(os.Args[0], "nats-lines", s.natsAddress))
}

// publishLines publishes each line of the input with nats.go.
func publishLines(address string, input io.Reader) error {
	conn, err := dialNATS(address, os.Getenv("WAMP_CA_FILE"))
	if err != nil {
		return err
	}
	defer conn.Close()
	scanner := bufio.NewScanner(input)
	for scanner.Scan() {
		if err := conn.Publish(lineTopic, scanner.Bytes()); err != nil {
			return err
		}
	}
	if err := scanner.Err(); err != nil {
		return err
	}
	return conn.Flush()
}
