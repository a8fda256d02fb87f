package topiclog

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics"
)

// Find is Sources on the plain disk. It goes with its last caller.
func Find(path string, topic topics.Topic) ([]Source, *logdir.Dir, error) {
	target, err := logdir.Open(path)
	if err != nil {
		return nil, nil, err
	}
	return Sources(target, topic)
}
