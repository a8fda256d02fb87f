package brokerlock

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
)

// This file finds displaced locks. Linux lists each lock with its process and inode, but only the process's open files
// show its path. A host may have hundreds of thousands of those, so the search reads as few as it can.

// lockingProcess is a process with locks of the kind that a broker takes.
type lockingProcess struct {
	Process
	locks []listedLock
	// lockFiles is findLockFiles, which it only calls once.
	lockFiles func() []OpenFile
	finder    logDirFinder
}

type lockingProcesses []*lockingProcess

func processesWith(locks []listedLock) (processes lockingProcesses) {
	byPID := make(map[int]*lockingProcess)
	for _, lock := range locks {
		process := byPID[lock.pid]
		if process == nil {
			process = &lockingProcess{PID: lock.pid}
			process.lockFiles = sync.OnceValue(process.findLockFiles)
			process.finder.process = process.Process
			byPID[lock.pid] = process
			processes = append(processes, process)
		}
		process.locks = append(process.locks, lock)
	}
	return processes
}

func (processes lockingProcesses) holderOfDisplaced(logDir string) Holder {
	if len(processes) == 0 {
		return Holder{}
	}
	disk := blockDeviceOf(logDir)
	for _, process := range processes {
		if process.mayHaveLockOn(disk) && process.holdsDisplacedLock(logDir) {
			return Holder{Held: true, PID: process.PID, IsDisplaced: true}
		}
	}
	return Holder{}
}

// userOfIndexes finds a broker that uses a log dir without having locked it. Kafka opens its files by their paths, so after
// "mv data data.old; cp -a data.old data", its lock is in data.old, and its next segment goes into data.
func (processes lockingProcesses) userOfIndexes(logDir string) Holder {
	for _, process := range processes {
		isLogDir := func(theirs string) bool { return process.SeesAt(theirs, logDir) }
		mayBeBroker := slices.ContainsFunc(process.lockFiles(), process.hasLocked)
		if mayBeBroker && slices.ContainsFunc(process.finder.dirsInUse(), isLogDir) {
			return Holder{Held: true, PID: process.PID, HasOtherLock: true}
		}
	}
	return Holder{}
}

// mayHaveLockOn reports whether one of the locks is on a disk, or whether that disk is unknown.
func (p *lockingProcess) mayHaveLockOn(disk device) bool {
	return disk == device{} || slices.ContainsFunc(p.locks, func(lock listedLock) bool { return lock.device == disk })
}

// findLockFiles returns the open files that may be the lock of a log dir. It stops once it has seen every lock of the
// process. That is usually soon, because a server takes its locks before it opens its data and accepts connections,
// and any other lock tends to be recent.
func (p *lockingProcess) findLockFiles() (files []OpenFile) {
	unseen := make(map[listedLock]bool)
	for _, lock := range p.locks {
		unseen[lock] = true
	}
	// One lock with another name is enough, because they all lead to the same log dirs. A search engine has thousands.
	hasRenamedLock := false
	visit := func(file OpenFile) (goOn bool) {
		if filepath.Ext(file.Path) == ".jar" { // a JVM opens hundreds before anything else
			return true
		}
		locks := file.locks()
		switch {
		case file.hasNameOfLock():
			files = append(files, file)
		case len(locks) > 0 && !hasRenamedLock && file.mayBeRenamedLock():
			files = append(files, file)
			hasRenamedLock = true
		}
		for _, lock := range locks {
			delete(unseen, lock)
		}
		return len(unseen) > 0
	}
	for _, number := range p.oldestAndNewestDescriptors() { // even the first part of a listing costs more than these
		file, err := p.OpenFile(strconv.Itoa(number))
		if err == nil && filepath.IsAbs(file.Path) && !visit(file) {
			return files
		}
	}
	_ = p.visitOpenFiles(visit) // an error means that the process has exited, or belongs to another user
	return files
}

// oldestAndNewestDescriptors guesses which files the process has opened first and last. A new file gets the lowest free
// descriptor, and since version 6.2, Linux reports the number of descriptors as the size of their directory.
func (p Process) oldestAndNewestDescriptors() (numbers []int) {
	const oldest, newest = 16, 4
	for number := range oldest {
		numbers = append(numbers, number)
	}
	descriptors, err := os.Stat(p.path("fd"))
	if err != nil {
		return numbers
	}
	count := int(descriptors.Size())
	for number := max(oldest, count-newest); number < count; number++ {
		numbers = append(numbers, number)
	}
	return numbers
}

// holdsDisplacedLock reports whether the process holds a displaced lock of a log dir at this moment.
func (p *lockingProcess) holdsDisplacedLock(logDir string) bool {
	return slices.ContainsFunc(p.lockFiles(), func(earlier OpenFile) bool {
		file, err := earlier.Again()
		if err != nil {
			return false
		}
		isDisplacedFromLogDir := func(theirs string) bool {
			isDisplaced := file.isDeletedOrRenamed() || filepath.Dir(file.Path) != theirs
			return isDisplaced && p.SeesAt(theirs, logDir)
		}
		return slices.ContainsFunc(p.finder.logDirsOf(file), isDisplacedFromLogDir) && p.hasLocked(file)
	})
}

// hasLocked tells the holder of a lock from a process that merely has the file open, such as a backup.
func (p *lockingProcess) hasLocked(file OpenFile) bool {
	if len(file.locks()) > 0 {
		return true
	}
	inode := inodeOf(file.Descriptor) // before version 4.1, Linux doesn't show the locks of a descriptor
	return slices.ContainsFunc(p.locks, func(lock listedLock) bool { return lock.inode == inode })
}
