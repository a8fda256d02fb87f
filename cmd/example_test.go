package cmd_test

import (
	"context"
	"fmt"
	"os"

	"github.com/kafsck/kafsck/cmd"
)

// This prints the records of a partition that a read_committed consumer gets, with
// their offsets. It leaves out aborted records and transaction markers.
func ExampleRun() {
	const partition = "../testdata/segments/kafka-4.4.0/closed/txn-0"
	args := []string{"dump", "--committed", "--to-offset", "12", "--format", "%o %k=%s\n", partition}
	exitCode := cmd.Run(context.Background(), args, cmd.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr})
	fmt.Println("exit code", exitCode)
	// Output:
	// 0 one=k0i0
	// 2 one=k0i1
	// 4 one=k0i2
	// 6 one=k0i3
	// 8 one=k0i4
	// exit code 0
}
