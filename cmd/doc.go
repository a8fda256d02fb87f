// Package cmd is the command line of kafsck. Call [Run] to use any command from a Go program,
// with the arguments that it takes in a shell:
//
//	var records bytes.Buffer
//	args := []string{"dump", "--committed", "--print-data-log", "--format", "json", "data/orders-1"}
//	exitCode := cmd.Run(ctx, args, cmd.Streams{In: os.Stdin, Out: &records, Err: os.Stderr})
//
// To read the source, begin with command.go, which runs every command. Each command has a file such as cmd_dump.go with its
// flags and its help.
package cmd
