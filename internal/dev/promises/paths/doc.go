// Package paths tests that the spelling of a path, an archive or a pipe changes no result, and that no unread file
// passes for healthy.
package paths
