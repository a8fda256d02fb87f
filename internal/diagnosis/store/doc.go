// Package store holds the inputs of one run: the files and directories that the user named, the log
// dirs around them, the metadata of their clusters, and the settings of their topics. Each is read
// once, when it is first needed. Every command takes a Store, so all commands agree about the same
// files, however these were named.
//
// Begin with store.go, where [Open] resolves the paths of a run.
//
// A Store doesn't check any file, and keeps no listing of a partition that wasn't named. Several
// goroutines may use it.
//
// # What a run has left out
//
// A directory must never be called healthy after some of its files were skipped. So the Store tracks what is read, and a
// command only gives it a [Scope], which says what the command intends to read:
//
//  1. The Store lists every file below the PATHs (inventory.go, classify.go). It either adds each stray to the command's
//     inputs, unpacking it if necessary, or records why it was skipped (stray.go).
//  2. While the command runs, logdir.FS tells the Store about each file that is opened.
//  3. At the end, the Store compares the two lists (audit.go), and gives each file a [Reading]. The resulting [Coverage]
//     leads to the note about unread files, and to the exit code.
//
// # Terms
//
// The PATHs are the command's arguments, and the targets are the files, partitions and log dirs that they lead to. A
// file is "named" if the user gave it as a target by itself.
//
// A stray is something that a search below a PATH finds outside the regular files of any partition: a loose or renamed
// segment, an archive, or a partition in an odd place. It is unrelated to Kafka's -stray directories.
//
// A layer is one source of settings, such as kafsck's flags, a topic's config or server.properties. Layers are listed
// in Kafka's order of precedence. A synonym is the broker's key for a topic setting.
package store
