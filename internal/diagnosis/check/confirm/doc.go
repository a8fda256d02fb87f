// Package confirm tells a fault of a running broker's files from a state that the broker is only passing through.
//
// A healthy broker's files often contradict each other for some seconds. If a topic is deleted and created again,
// replication-offset-checkpoint keeps the old high watermark beside the new, empty log. A log that somebody has
// truncated looks exactly the same, but it still does so after the broker has written its checkpoint again.
//
// A "suspicion" is such a contradiction. It is confirmed if it still shows after each of the next two times that the
// broker replaces that checkpoint, which it normally does every five seconds. Once isn't enough, because the broker
// may have collected the high watermarks for that file before the suspicion arose.
//
// A run has one [Watch]. A check adds its suspicions, goes on with its work, and waits for those that are still
// pending at the end.
package confirm
