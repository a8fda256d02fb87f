// Package inspect has the further commands, which no other command depends on.
//
// Each is a subpackage: transactions, usage, compare and scrub have the names of their commands. Package serverlog is
// "explain" for the messages of a broker, bundle is "report", and groupsteps has the advice of "groups". Begin with
// usage/usage.go, which is a typical command.
package inspect
