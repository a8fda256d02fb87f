package logdir

import (
	"path/filepath"
	"sync"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
)

// Many rules ask whether a broker is running, some of them for each commit or each file. Testing the lock takes several
// system calls, and on a share each is a round trip. So all questions of a run go through holderOf, which shares the answers.

// lockAnswerLifetime is how long an answer is used, so that a long run still notices that a broker has started or stopped.
const lockAnswerLifetime = time.Second

// lockAnswers has the latest test of each directory's lock.
type lockAnswers struct {
	mutex sync.Mutex
	byDir map[string]lockAnswer // by clean path
}

type lockAnswer struct {
	holder brokerlock.Holder
	err    error
	age    clock.Stopwatch
}

func (a *lockAnswers) forget(dirs ...string) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for _, dir := range dirs {
		delete(a.byDir, filepath.Clean(dir))
	}
}

func (a *lockAnswers) forgetAll() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	clear(a.byDir)
}

// brokersOfDisk is the search of the nil FS. A new one for each question would be far too slow.
var brokersOfDisk brokerlock.Search

// holderOf returns who holds the lock of a directory, according to a recent test.
func (fsys *FS) holderOf(dir string) (brokerlock.Holder, error) {
	switch {
	case fsys == nil:
		return brokersOfDisk.Of(dir)
	case fsys.InArchive(dir):
		return brokerlock.Holder{}, nil
	}
	answers, key := &fsys.meter().locks, filepath.Clean(dir)
	answers.mutex.Lock()
	defer answers.mutex.Unlock()
	answer, isKnown := answers.byDir[key]
	if !isKnown || answer.age.Elapsed() >= lockAnswerLifetime {
		answer.holder, answer.err = fsys.testLock(dir)
		answer.age = clock.Start()
		if answers.byDir == nil {
			answers.byDir = make(map[string]lockAnswer)
		}
		answers.byDir[key] = answer
	}
	return answer.holder, answer.err
}

func (fsys *FS) testLock(dir string) (brokerlock.Holder, error) {
	holder, err := fsys.meter().brokers.Of(dir)
	if hidden := fsys.hiddenHolderOf(dir); hidden.Held && !holder.Held {
		return hidden, nil
	}
	return holder, err
}

// retestLocks makes the next question about each of the directories test its lock.
func (fsys *FS) retestLocks(dirs ...string) {
	if fsys != nil {
		fsys.meter().locks.forget(dirs...)
	}
}
