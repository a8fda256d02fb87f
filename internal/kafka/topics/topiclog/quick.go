package topiclog

import "github.com/kafsck/kafsck/internal/disk/logdir"

// QuickLimit is the size of a coordinator's logs, in bytes, up to which a quick check decodes their keys and values.
// That takes ten times as long as the checksums.
const QuickLimit = 4 << 20

// ExceedsQuickLimit reports whether some logs are larger than that together.
func ExceedsQuickLimit(logs []logdir.Entry) bool { return sizeOf(logs) > QuickLimit }

func sizeOf(logs []logdir.Entry) (size int64) {
	for _, log := range logs {
		size += log.Size
	}
	return size
}
