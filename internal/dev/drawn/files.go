package drawn

import (
	"archive/tar"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has the changes to single files. Cluster.Path resolves their paths.

var shortName = regexp.MustCompile(`^(.*/)?(\d+)(\..*)$`)

// Path returns the path of a file in the log dir. It fills a base offset with zeros, and puts such a
// file into t-0 unless it has a directory. So 2.log means t-0/00000000000000000002.log.
func (c *Cluster) Path(name string) string {
	if parts := shortName.FindStringSubmatch(name); parts != nil {
		if parts[1] == "" {
			parts[1] = "t-0/"
		}
		name = fmt.Sprintf("%s%020s%s", parts[1], parts[2], parts[3])
	}
	return filepath.Join(c.Root, c.current.name, name)
}

// Short makes the paths in a text relative to Root, and leaves out the zeros of base offsets.
func (c *Cluster) Short(text string) string {
	text = strings.ReplaceAll(text, c.Root+string(filepath.Separator), "")
	return strings.NewReplacer(`\`, "/", strings.Repeat("0", 19), "").Replace(text)
}

// matching returns the files that match some patterns. A pattern without a file is a mistake in the test.
func (c *Cluster) matching(patterns ...string) (paths []string) {
	for _, pattern := range patterns {
		found, err := filepath.Glob(c.Path(pattern))
		if err != nil || found == nil {
			c.Fatalf("no file matches %s: %v", pattern, err)
		}
		paths = append(paths, found...)
	}
	return paths
}

// Mkdir creates a directory.
func Mkdir(name string) Change {
	return Do(func(c *Cluster) { c.Must(os.MkdirAll(c.Path(name), 0o755)) })
}

// Write creates or replaces a file.
func Write[Content string | []byte](name string, content Content) Change {
	return Do(func(c *Cluster) {
		c.Must(os.MkdirAll(filepath.Dir(c.Path(name)), 0o755))
		c.Must(os.WriteFile(c.Path(name), []byte(content), 0o644))
	})
}

// Append adds to a file, which it creates if necessary.
func Append[Content string | []byte](name string, content Content) Change {
	return Do(func(c *Cluster) {
		old, _ := os.ReadFile(c.Path(name))
		Write(name, append(old, content...)).apply(c)
	})
}

// Zeros adds zeros to a file, as preallocation does.
func Zeros(name string, n int) Change { return Append(name, make([]byte, n)) }

// Remove deletes the files and directories that match.
func Remove(patterns ...string) Change {
	return Do(func(c *Cluster) {
		for _, path := range c.matching(patterns...) {
			c.Must(os.RemoveAll(path))
		}
	})
}

// Empty truncates the files that match to 0 bytes.
func Empty(patterns ...string) Change {
	return Do(func(c *Cluster) {
		for _, path := range c.matching(patterns...) {
			c.Must(os.Truncate(path, 0))
		}
	})
}

// Rename moves a file or a directory.
func Rename(from, to string) Change {
	return Do(func(c *Cluster) { c.Must(os.Rename(c.Path(from), c.Path(to))) })
}

// Copy copies a file or a directory.
func Copy(from, to string) Change {
	return Do(func(c *Cluster) {
		if data, err := os.ReadFile(c.Path(from)); err == nil {
			Write(to, data).apply(c)
			return
		}
		c.Must(os.CopyFS(c.Path(to), os.DirFS(c.Path(from))))
	})
}

// Suffix appends a suffix to the names of the files that match.
func Suffix(suffix string, patterns ...string) Change {
	return Do(func(c *Cluster) {
		for _, path := range c.matching(patterns...) {
			c.Must(os.Rename(path, path+suffix))
		}
	})
}

// The suffixes of partition directories.
const (
	Deleting = ".0123456789abcdef0123456789abcdef-delete"
	Stray    = ".0123456789abcdef0123456789abcdef-stray"
	Future   = ".0123456789abcdef0123456789abcdef-future"
)

// Unreadable makes each attempt to open a file fail.
func Unreadable(name string) Change {
	return Do(func(c *Cluster) {
		unreadable := c.Path(name)
		c.Options.Open = func(path string) (logdir.Opened, int64, error) {
			if path == unreadable {
				return nil, 0, &fs.PathError{Op: "open", Path: path, Err: fs.ErrPermission}
			}
			return readonly.Open(path)
		}
	})
}

// Cut truncates a log of t-0 before the batch at an offset.
func Cut(offset int64) Change { return cutInto(offset, 0) }

// Tear truncates a log of t-0 inside the batch at an offset.
func Tear(offset int64) Change { return cutInto(offset, recordbatch.HeaderSize+2) }

func cutInto(offset, bytesLeft int64) Do {
	return func(c *Cluster) {
		path, b := c.batchAt("t-0", offset)
		c.Must(os.Truncate(path, b.Position+bytesLeft))
	}
}

// Corrupt overwrites the end of the batch at an offset of t-0, so that its checksum is wrong.
func Corrupt(offset int64) Change { return Edit(offset, overwriteEnd) }

// CorruptMetadata is Corrupt for the metadata log, which has a batch for each record.
func CorruptMetadata(offset int64) Change { return edit(MetadataDir, offset, overwriteEnd) }

func overwriteEnd(batch []byte) { copy(batch[len(batch)-6:], "damage") }

// Zero overwrites the batch at an offset of t-0 with zeros.
func Zero(offset int64) Change { return Edit(offset, func(batch []byte) { clear(batch) }) }

// Flip flips one bit in the value of the batch at an offset of t-0, which its checksum can undo.
func Flip(offset int64) Change { return Edit(offset, func(batch []byte) { batch[len(batch)-3] ^= 1 }) }

// Shift gives the batch at an offset of t-0 another base offset, which no checksum covers.
func Shift(offset, to int64) Change {
	return Edit(offset, func(batch []byte) { binary.BigEndian.PutUint64(batch, uint64(to)) })
}

// Edit changes the bytes of the batch at an offset of t-0.
func Edit(offset int64, change func(batch []byte)) Change { return edit("t-0", offset, change) }

func edit(partition string, offset int64, change func(batch []byte)) Do {
	return func(c *Cluster) {
		path, b := c.batchAt(partition, offset)
		data := c.Read(path)
		change(data[b.Position:b.EndPosition()])
		c.Must(os.WriteFile(path, data, 0o644))
	}
}

func (c *Cluster) batchAt(partition string, offset int64) (path string, b *recordbatch.Batch) {
	for _, path := range c.matching(partition + "/*.log") {
		data := c.Read(path)
		for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			if _, isDamage := errors.AsType[*recordbatch.CorruptError](err); err != nil && !isDamage {
				c.Fatal(err)
			}
			if b != nil && b.BaseOffset() == offset {
				return path, b
			}
		}
	}
	c.Fatalf("no batch has the offset %d", offset)
	return "", nil
}

// Legacy replaces a segment by one with messages of the format v1, from its base offset up to an end.
func Legacy(base, end int64) Change {
	segment := batchtest.NewSegment(base)
	for offset := base; offset < end; offset++ {
		segment.Add(batchtest.V1(offset, TimeOf(offset).UnixMilli(), nil, []byte("v")))
	}
	name := strconv.FormatInt(base, 10)
	return With{Write(name+".log", segment.Data), Empty(name + ".*index")}
}

// Epochs replaces the leader epochs of t-0 by some that begin at these offsets.
func Epochs(starts ...int64) Change {
	var entries []batchtest.EpochStart
	for epoch, start := range starts {
		entries = append(entries, batchtest.EpochStart{Epoch: int32(epoch), Offset: start})
	}
	return Write("t-0/leader-epoch-checkpoint", batchtest.EpochCheckpoint(entries...))
}

// The checkpoints of a log dir.
const (
	RecoveryPoints = "recovery-point-offset-checkpoint"
	HighWatermarks = "replication-offset-checkpoint"
	LogStarts      = "log-start-offset-checkpoint"
	CleanerOffsets = "cleaner-offset-checkpoint"
)

// None in place of an offset removes the line.
const None = -1

// Line sets the offset of a partition in a checkpoint, which it creates if necessary.
func Line(checkpoint, partition string, offset int64) Change {
	return Do(func(c *Cluster) {
		topic, number := splitName(partition)
		var lines []batchtest.TopicPartitionOffset
		for _, e := range logdir.NewFS(c.Context(), logdir.FSOptions{}).ListLogDir(c.Path(".")).Checkpoint(logdir.ParseName(checkpoint).Kind).Value.Sorted() {
			if e.Topic != topic || int(e.Partition) != number {
				lines = append(lines, batchtest.TopicPartitionOffset{Topic: e.Topic, Partition: int(e.Partition), Offset: e.Offset})
			}
		}
		if offset != None {
			lines = append(lines, batchtest.TopicPartitionOffset{Topic: topic, Partition: number, Offset: offset})
		}
		Write(checkpoint, batchtest.OffsetCheckpoint(lines...)).apply(c)
	})
}

func splitName(partition string) (topic string, number int) {
	name, _ := logdir.ParsePartitionDir(partition)
	return name.Topic, int(name.Partition)
}

// RecoveryPoint sets that offset of t-0.
func RecoveryPoint(offset int64) Change { return Line(RecoveryPoints, "t-0", offset) }

// HighWatermark sets that offset of t-0.
func HighWatermark(offset int64) Change { return Line(HighWatermarks, "t-0", offset) }

// Checkpointed sets both the recovery point and the high watermark of t-0.
func Checkpointed(offset int64) Change { return With{RecoveryPoint(offset), HighWatermark(offset)} }

// LogStart sets that offset of t-0.
func LogStart(offset int64) Change { return Line(LogStarts, "t-0", offset) }

// CleanedTo sets the cleaner's offset of t-0.
func CleanedTo(offset int64) Change { return Line(CleanerOffsets, "t-0", offset) }

// Meta writes meta.properties. Spaces separate the settings.
func Meta(settings string) Change {
	return Write("meta.properties", strings.ReplaceAll(settings, " ", "\n")+"\n")
}

// Config writes and uses a server.properties with these log.dirs. Spaces separate the settings.
func Config(settings string, logDirs ...string) Change {
	return Do(func(c *Cluster) {
		root := filepath.ToSlash(c.Root) + "/"
		all := "log.dirs=" + root + strings.Join(logDirs, ","+root) + " " + strings.ReplaceAll(settings, "metadata.log.dir=", "metadata.log.dir="+root)
		Write("../server.properties", strings.ReplaceAll(all, " ", "\n")+"\n").apply(c)
		c.Options.Config = c.Path("../server.properties")
	})
}

// Archived replaces the log dir by an archive that was made at the time of the clock.
var Archived = archive()

// Packed is Archived for a running broker, which wrote its log start offsets and the files that match during the copy.
func Packed(changedMeanwhile ...string) Change {
	return archive(append(changedMeanwhile, LogStarts)...)
}

func archive(changedMeanwhile ...string) Do {
	return func(c *Cluster) {
		changed := c.matching(changedMeanwhile...)
		var data bytes.Buffer
		w := tar.NewWriter(&data)
		c.Must(filepath.WalkDir(c.Path("."), func(path string, entry fs.DirEntry, err error) error {
			c.Must(err)
			header := tar.Header{Name: filepath.ToSlash(path[len(c.Root)+1:]), Mode: 0o755, ModTime: c.Now}
			if entry.IsDir() {
				header.Typeflag = tar.TypeDir
				return w.WriteHeader(&header)
			}
			header.ModTime = c.Now.Add(-time.Minute)
			if slices.Contains(changed, path) {
				header.ModTime = c.Now.Add(10 * time.Second)
			}
			content := c.Read(path)
			header.Size = int64(len(content))
			c.Must(w.WriteHeader(&header))
			_, err = w.Write(content)
			return err
		}))
		c.Must(w.Close())
		c.Apply(Write("../packed.tar", data.Bytes()), Withheld)
		c.Dirs = slices.Insert(c.Dirs, 0, c.Path("../packed.tar"))
		c.Options.Archives = true
	}
}
