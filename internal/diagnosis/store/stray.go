package store

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// The search below a PATH finds log dirs and partitions as a broker would load them, and also strays. The store either
// adopts a stray, which adds it to the targets, or records why it isn't read, so that the result can say so.

// stray is a file that looks like a segment, an index or an archive, and belongs to no target.
type stray struct {
	path   string
	root   string      // the PATH below which it is
	kind   logdir.Kind // KindUnknown for an archive
	plain  bool        // it isn't compressed, and has the name that a broker gives a segment
	backup bool        // see foundFile.isBackup

	reading Reading      // whether it is read
	cause   string       // why not, as a message for the user
	offsets offsets.Span // the offsets that it may contain
}

// strayFacts are the facts that decide whether the store opens a stray.
type strayFacts struct {
	index  bool
	packed bool // it is compressed, pasted as text, or an archive
	// backup means that it has a segment's file name with something appended, such as .orig, and that the segment's
	// .log is still beside it.
	backup bool
	// duplicate means that its partition has a log with the same base offset.
	duplicate   bool
	inPartition bool // it is in or below a partition that the run reads
	inLogDir    bool // it is in or below the log dir of a broker
	// topicsChosen means that the user chose partitions, and a file outside of them has no topic.
	topicsChosen bool
}

// strayReading decides whether a command with this Scope opens a stray. The results are:
//
//	Whole        it is read
//	NotChosen    the user's selection of partitions excludes it
//	NotNeeded    the command's result doesn't depend on it
//	OnlyIfNamed  the output calls it unchecked, and the user can give it as a PATH of its own
//	NotRead      it may matter, so skipping it fails even a run that finds no damage, unless the user accepts that
//
// AsBroker is set for a command that must answer as a broker would. Such a command opens no stray, and only a log that
// may have offsets which its partition lacks matters to it. InPlace is set for a command that writes beside the files
// that it reads.
func (sc *Scope) strayReading(f strayFacts) (r Reading, cause string) {
	switch {
	case f.topicsChosen && !f.inPartition:
		return NotChosen, ""
	case f.backup && f.index: // an operator has kept it during a repair, as rebuild-index does
		return NotNeeded, ""
	case sc.AsBroker && (f.index || f.duplicate):
		return NotNeeded, ""
	case sc.AsBroker && f.inLogDir && !f.inPartition:
		return OnlyIfNamed, "it is in none of the broker's partitions"
	case sc.AsBroker:
		return NotRead, "a broker doesn't load it; to read it, run this command on that file"
	case f.backup && f.inLogDir:
		return OnlyIfNamed, "it looks like a backup of one of the broker's logs"
	case sc.InPlace && f.inLogDir:
		return OnlyIfNamed, "it is not one of the broker's files"
	case sc.InPlace && f.packed:
		return NotRead, "unpack it first, because kafsck can't repair a compressed, archived or pasted file"
	}
	return Whole, ""
}

// straySearch looks for strays below the PATHs.
type straySearch struct {
	*Store
	// covered maps the clean path of each partition, log dir and file that the run reads to its target. The target
	// of a partition in a log dir is that log dir.
	covered map[string]*logdir.Target
	// partitionNames has the names of the partitions in covered.
	partitionNames map[string]logdir.PartitionDir
	// realPaths has the files and partitions in covered, with symbolic links resolved. isRead fills it on first use.
	realPaths map[string]bool
	// seen has the real paths of the strays found so far, because one PATH may be below another.
	seen       map[string]bool
	macOSFiles map[string]int // how many files that macOS has added are below each PATH
	root       string         // the PATH that is being searched
	named      []Archive      // those that the user has named
}

func (s *Store) newStraySearch() *straySearch {
	search := &straySearch{Store: s, covered: map[string]*logdir.Target{}, seen: map[string]bool{}, macOSFiles: map[string]int{}}
	search.partitionNames = map[string]logdir.PartitionDir{}
	search.named = s.Archives()
	for _, t := range s.AllTargets() {
		search.cover(t)
	}
	return search
}

// cover notes that the run reads a target. For a log dir, that includes its partitions.
func (s *straySearch) cover(t *logdir.Target) {
	paths := []string{t.Path}
	if t.LogDir != nil {
		for _, ref := range t.LogDir.Partitions {
			paths = append(paths, ref.Path)
			s.partitionNames[filepath.Clean(ref.Path)] = ref.ParsedName
		}
	} else if p := t.Partition; p != nil && p.HasName {
		s.partitionNames[filepath.Clean(t.Path)] = p.ParsedName
	}
	for _, path := range paths {
		if path = filepath.Clean(path); s.covered[path] == nil {
			s.covered[path] = t
		}
	}
}

// isPartition reports whether the run reads a directory as a partition. It doesn't resolve symbolic links.
func (s *straySearch) isPartition(dir string) bool {
	dir = filepath.Clean(dir)
	t := s.covered[dir]
	if t == nil {
		return false
	}
	isInLogDir := t.LogDir != nil && dir != filepath.Clean(t.Path)
	return t.Partition != nil || isInLogDir
}

// isInBrokersLogDir reports whether a directory is directly inside a log dir that a broker loads.
func (s *straySearch) isInBrokersLogDir(dir string) bool {
	parent := s.covered[filepath.Dir(filepath.Clean(dir))]
	return parent != nil && parent.LogDir != nil && parent.LogDir.OfBroker()
}

// isNewPartition reports whether a running broker has created or renamed a partition directory since its log dir was
// listed. The run shows the log dir as it was then, so the files in that directory are no strays.
func (s *straySearch) isNewPartition(dir string) bool {
	if _, hasName := logdir.ParsePartitionDir(filepath.Base(dir)); !hasName || s.covered[filepath.Clean(dir)] != nil {
		return false
	}
	parent := s.covered[filepath.Dir(filepath.Clean(dir))]
	return parent != nil && parent.LogDir.Locked()
}

// isRead reports whether the run reads a file or a partition, even if it reaches it by another path or a link.
func (s *straySearch) isRead(path string) bool {
	if s.realPaths == nil {
		s.realPaths = map[string]bool{}
		for known, t := range s.covered {
			if t.File != nil || s.isPartition(known) {
				s.realPaths[realPath(known)] = true
			}
		}
	}
	return s.realPaths[realPath(path)]
}

func (s *straySearch) isNamedArchive(path string) bool {
	return slices.ContainsFunc(s.named, func(a Archive) bool { return a.Path == path || logdir.Same(a.Path, path) })
}

func realPath(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	path, _ = filepath.Abs(path)
	return path
}

// straysIn returns the strays among the files of a directory. It only looks at the names that it is told to consider.
func (s *straySearch) straysIn(dir string, names []string, consider func(name string) bool) (strays []stray) {
	inPartition := s.isPartition(dir)
	for _, name := range names {
		parsed := logdir.ParseName(name)
		// Files that are named after an offset, or have another of Kafka's names, are read as part of their partition.
		if inPartition && (parsed.HasOffset || parsed.Canonical) {
			continue
		}
		file := stray{path: filepath.Join(dir, name), root: s.root, offsets: offsets.All}
		if s.covered[file.path] != nil || !consider(name) || logdir.IsTransient(name) {
			continue
		}
		found := foundFile{fs: s.fs, dir: dir, name: name, neighbours: names}
		class := found.class()
		// In a broker's log dir, such a file isn't skipped, but reported as a name on which the broker fails.
		if class.Form == logdir.AddedByMacOS && !s.factsOf(&file).inLogDir {
			s.macOSFiles[s.root]++
		}
		if !found.holdsSegment(class) {
			continue
		}
		file.kind = class.Kind
		file.plain = parsed.Canonical
		file.backup = found.isBackup()
		// Skip a file that the run reads by another path: as an archive that the user gave, as a target, or as a
		// segment's file in a partition.
		readByAnotherPath := s.isNamedArchive(file.path) || s.isRead(file.path) || (parsed.HasOffset && s.isRead(dir))
		if real := realPath(file.path); !readByAnotherPath && !s.seen[real] {
			s.seen[real] = true
			strays = append(strays, file)
		}
	}
	return strays
}

// straysByName lists the strays for a command that reads no segments, so that a note can mention them. It marks them
// NotChosen, and adopts none. It goes by the names, and doesn't look into partitions, because that would list each of
// them a second time.
func (s *Store) straysByName() (strays []stray) {
	search := s.newStraySearch()
	byName := func(name string) bool { return logdir.IsNumberedName(name) || packed.NamedArchive(name) }
	isSkipped := func(dir string) bool {
		isReported := s.options.Replays && search.isInBrokersLogDir(dir) // its name keeps the broker from starting
		return search.isPartition(dir) || search.isNewPartition(dir) || isReported
	}
	for _, search.root = range s.searched {
		s.fs.Walk(search.root, isSkipped, func(dir string, names []string) {
			for _, file := range search.straysIn(dir, names, byName) {
				file.reading = NotChosen
				strays = append(strays, file)
			}
		})
	}
	return strays
}

// adoptBelow searches a PATH for strays. A folder with only strays has failed to open as a log dir or a
// partition, so that error is removed.
func (s *straySearch) adoptBelow(root string) {
	failedAt := slices.IndexFunc(s.pathErrors, func(err error) bool {
		failed, _ := errors.AsType[*PathError](err)
		return failed.Path == root
	})
	// Don't search a PATH that failed for another reason than being neither a log dir nor a partition.
	if failedAt >= 0 && !isForeignFolder(s.pathErrors[failedAt]) {
		return
	}
	s.root = root
	s.search(root)
	isBelow := func(t *logdir.Target) bool {
		_, ok := place.Below(realPath(root), realPath(t.Path))
		return ok
	}
	if failedAt >= 0 && slices.ContainsFunc(s.targets, isBelow) {
		s.pathErrors = slices.Delete(s.pathErrors, failedAt, failedAt+1)
	}
}

// search opens the strays in and below a directory, except in the partitions that the user has excluded.
func (s *straySearch) search(top string) {
	isSkipped := func(dir string) bool {
		name, hasName := s.partitionNames[filepath.Clean(dir)]
		return hasName && !s.Filter().Match(name) || s.isNewPartition(dir)
	}
	s.fs.Walk(top, isSkipped, func(dir string, names []string) {
		if s.isPartition(dir) {
			s.inventory.names[filepath.Clean(dir)] = names // the inventory tracks which files the run has read
		}
		s.adoptIn(dir, names)
	})
}

// adoptIn opens the strays of one directory. It unpacks them all first, so that a compressed
// index finds its compressed log.
func (s *straySearch) adoptIn(dir string, names []string) {
	var files []*stray
	var archives []string
	strays := s.straysIn(dir, names, func(string) bool { return true })
	for i := range strays {
		file := &strays[i]
		facts := s.factsOf(file)
		file.reading, file.cause = s.options.Scope.strayReading(facts)
		isArchive := false
		if file.reading == Whole && facts.packed {
			isArchive = s.mountStray(file)
		}
		switch {
		case file.reading != Whole:
			s.inventory.strays = append(s.inventory.strays, *file)
		case isArchive:
			archives = append(archives, file.path)
		default:
			files = append(files, file)
		}
	}
	s.adoptFiles(dir, files)
	for _, path := range archives {
		s.adoptArchive(path)
	}
}

func (s *straySearch) factsOf(file *stray) strayFacts {
	facts := strayFacts{
		index:        file.kind.IsIndex(),
		packed:       packed.Is(s.fs, file.path),
		backup:       file.backup,
		topicsChosen: s.Filter().ChoosesPartitions(),
	}
	dir := s.enclosing(file.path)
	if t := s.covered[dir]; t != nil {
		facts.inPartition = s.isPartition(dir)
		facts.inLogDir = s.IsLogDirOfBroker(t.EnclosingLogDir())
	}
	// An archive may have the chosen partitions, unless it is only a backup in a broker's log dir.
	readsArchives := !s.options.Scope.AsBroker && !s.options.Scope.InPlace
	if readsArchives && facts.packed && file.kind == logdir.KindUnknown && !facts.inLogDir {
		facts.topicsChosen = false
	}
	if s.options.Scope.AsBroker && facts.inPartition && !facts.index {
		facts.duplicate = s.narrowToGap(file, dir)
	}
	return facts
}

// enclosing returns the nearest partition or log dir around a path that the run reads, or "".
func (s *straySearch) enclosing(path string) string {
	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if t := s.covered[dir]; t != nil && (t.Partition != nil || t.LogDir != nil) {
			return dir
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
}

// narrowToGap narrows the offsets of a stray log to the gap that it may fill in a partition. For example, a stray with
// the base offset 450 can only matter up to the partition's next segment. It reports whether the partition has a log
// with the same base offset.
func (s *straySearch) narrowToGap(file *stray, partition string) (duplicate bool) {
	t, err := s.fs.Open(file.path)
	if err != nil || t.File == nil || !t.File.ParsedName.HasOffset {
		return false
	}
	p, _ := s.fs.Partition(partition) // its reader reports the error
	base := t.File.ParsedName.BaseOffset
	file.offsets = p.OffsetsOf(base)
	return p.NextBaseOffset(base-1) == base // the first base offset above base-1
}

// mountStray makes the content of a stray readable, and reports whether it is an archive, and not a single compressed
// file. If it can't be unpacked, the stray stays unread.
func (s *straySearch) mountStray(file *stray) (isArchive bool) {
	unpacked, err := s.mount(file.path, foundByListing)
	if err != nil {
		file.reading = NotRead
		file.cause = causeOf(file.path, err)
		return false
	}
	return unpacked.Archive
}

// adoptFiles makes targets of the strays of a directory. Plain segments make it a partition,
// unless it is a log dir.
func (s *straySearch) adoptFiles(dir string, files []*stray) {
	isPlain := func(file *stray) bool { return file.plain }
	if slices.ContainsFunc(files, isPlain) {
		if t, err := s.fs.Open(dir); err == nil && t.Partition != nil {
			s.adopt(dir)
			// The files that are named after an offset are now read as part of that partition.
			files = slices.DeleteFunc(files, func(file *stray) bool { return logdir.ParseName(filepath.Base(file.path)).HasOffset })
		}
	}
	for _, file := range files {
		path := file.path
		if s.options.IndexMeansLog { // the command reads an index's log instead of the index
			path = s.logFor(path)
		}
		if s.covered[filepath.Clean(path)] == nil {
			s.adopt(path)
		}
	}
}

// adoptArchive searches an archive as if it were a PATH. One without Kafka's files is no error.
func (s *straySearch) adoptArchive(path string) {
	s.listAsDecompressed(path)    // makes s.fs list a 0.log.gz in the archive as 0.log
	found, err := s.fs.Find(path) // the log dirs and partitions in it
	if err != nil {
		s.pathErrors = append(s.pathErrors, &PathError{path, err})
		return
	}
	for _, inside := range found {
		if _, err := s.fs.Open(inside); !errors.Is(err, logdir.ErrNotKafka) {
			s.adopt(inside)
		}
	}
	s.readTopicsAsPartitions() // the search skips the partitions that aren't chosen
	s.search(path)
}

// adoptRepeatedUploads makes targets of the files of finished uploads that a remote folder doesn't list as segments. A
// broker may serve their offsets from them, so a check of all files includes them.
func (s *straySearch) adoptRepeatedUploads() {
	if s.options.Scope.Indexes != IndexesChecked || s.Filter().ChoosesSegments() {
		return
	}
	for _, t := range s.targets {
		if t.Partition == nil || t.Partition.Remote == nil || !s.Filter().Match(t.Partition.ParsedName) {
			continue
		}
		for _, upload := range t.Partition.Remote.Repeats {
			s.adopt(upload.Log.Path)
			for _, index := range upload.Indexes() {
				s.adopt(index.Path)
			}
		}
	}
}

// adopt makes a target of a directory or a file.
func (s *straySearch) adopt(path string) {
	t, err := s.openTarget(path)
	if err != nil {
		s.pathErrors = append(s.pathErrors, &PathError{path, err})
		return
	}
	t.FoundBySearch = true // a log dir around it may be a backup, so it doesn't count as one of the run's log dirs
	s.targets = append(s.targets, t)
	s.cover(t)
}
