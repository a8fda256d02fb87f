// Package draft builds the new files of a replica. A repair doesn't edit a replica in place. A draft is the repaired
// directory in a staging area, made of links to the unchanged files and of newly written ones. It is checked like any
// other partition, and only a draft that passes replaces the original files.
package draft
