package view

// CommandSource is optionally implemented by a ui.Source, so that the web UI can suggest shell commands for the cluster.
type CommandSource interface {
	// CommandLine returns the first words of the shell command that runs the subcommand verb, such as "top". It returns nil
	// if the user's command-line tool lacks that subcommand.
	//
	// For the verbs calls, events, rebalance, switchover and top, the words select the cluster. For drain, undrain and
	// explain, the caller appends a resource and its namespace. For describe, it appends the name of a router.
	CommandLine(verb string) []string
}
