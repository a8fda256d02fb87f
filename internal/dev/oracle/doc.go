// Package oracle runs the real Apache Kafka on files, to compare its results with
// those of kafsck.
//
// Begin with client.go, where Open starts the harness.
//
// All of it needs the build tag kafka or recipes, and is only used by tests:
//
//	k := oracle.Open(t)
//	seg := k.Records(path, oracle.RecordsOpts{})
//
// On first use, Open builds a small Java harness around Kafka's own classes (folder
// java) with Maven, and keeps it in the user's cache folder. It starts one JVM for
// the whole test binary. Every method either returns Kafka's answer or fails the
// test; none of them skips, and none changes the files it reads. docs/dev/testing.md
// explains how to run such tests.
package oracle
