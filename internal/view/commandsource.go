package view

// CommandSource is a ui.Source that knows how its user reaches the cluster from a shell.
type CommandSource interface {
	// CommandLine returns the words that begin a command, or nil if the user has no such command.
	//
	// For calls, events, rebalance, switchover and top they select the cluster. For drain, undrain and explain, a resource and
	// its namespace follow. For describe, the name of a router follows.
	CommandLine(verb string) []string
}
