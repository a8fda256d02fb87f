// Package stream has the tools for reading large files.
//
// Package readonly opens them, blocks reads ahead, and ordered works on several cores without changing the order. The
// packages limit, budget and ratelimit bound what a run may use, progress reports its phases, and interruptible lets it end
// while a pipe is blocked. Begin with readonly/file.go.
package stream
