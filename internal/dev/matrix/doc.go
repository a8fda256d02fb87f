// Package matrix compares kafsck's prediction of broker startup with what real brokers did.
//
// A cell of the matrix is a broker's release and mode, the way it stopped, one file of its log dir,
// and one fault of that file. testdata has, for each broker:
//
//	NAME.tar.zst       the log dirs that it wrote (seed_test.go), and ZooKeeper's data
//	NAME.txt           what it did in each cell, running as an ordinary user
//	NAME.logs.tar.zst  the warnings and errors that it logged there
//
// With the build tag kafka, real brokers answer a sample again. To record what is missing from
// these files, run as root, who alone can give a file to another user:
//
//	go test -tags kafka -timeout 0 ./internal/dev/matrix -run TestRecord -args -record
package matrix
