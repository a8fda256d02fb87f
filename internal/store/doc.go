// Package store holds the inputs of one run: the files and directories that the user named, the log
// dirs around them, the metadata of their clusters, and the settings of their topics. Each is read
// once, when it is first needed. Every command takes a Store, so all commands agree about the same
// files, however these were named.
//
// A Store doesn't check any file, and keeps no listing of a partition that wasn't named. Several
// goroutines may use it.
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
