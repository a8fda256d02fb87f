// Package base has the small tools that every layer may use, and that know nothing about the format of a log.
//
// Each subpackage does one thing, such as formatting a size (text), or telling the time (clock). Begin with
// outcome/outcome.go, which defines the exit codes.
package base
