package salvage

import (
	"os"

	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// Needs returns how many bytes salvaging the partitions will write: the size of
// the largest replica of each.
func Needs(jobs []Job) (total int64) {
	for i := range jobs {
		var largest, size int64
		for k := range jobs[i].Replicas {
			r := &jobs[i].Replicas[k]
			if !r.further {
				size = 0
			}
			for _, log := range r.logs() {
				size += log.stored()
			}
			largest = max(largest, size)
		}
		total += largest
	}
	return total
}

// Missing returns the result of Needs for the partitions that out doesn't have.
func Missing(jobs []Job, out *place.Dir) (total int64, err error) {
	for i := range jobs {
		there, err := out.Has(jobs[i].Name)
		if err != nil {
			return 0, err
		}
		if !there {
			total += Needs(jobs[i : i+1])
		}
	}
	return total, nil
}

// stored returns how many bytes of the log are stored on the disk.
func (l *logFile) stored() (n int64) {
	for _, p := range l.parts {
		n += p.EndPosition - p.Position
	}
	if l.parts != nil {
		return n
	}
	info, err := os.Stat(l.path)
	if err != nil {
		return 0 // reading it will report the error
	}
	return readonly.Stored(info)
}
