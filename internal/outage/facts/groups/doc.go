// Package groups replays the logs of __consumer_offsets and __share_group_state.
// The result is the state of the group coordinators at their end: groups, members
// and committed offsets.
//
// Begin with load.go, where [Load] replays the logs.
package groups
