// Package disk adapts a plan's advice to disks that are full or read-only.
//
// A disk is full if it has too little free space for startup. A log dir is read-only if it is on a read-only mount, or
// if its mode lets nobody write.
package disk
