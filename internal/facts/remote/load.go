package remote

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
	"github.com/kafsck/kafsck/internal/replicas/inventory"
	"github.com/kafsck/kafsck/internal/store"
)

// A digest is a file from "kafsck scrub --digest" that describes the log dirs of one broker. This file
// loads digests, so that a repair can take brokers on other machines into account.

// Split separates the digests from the other paths of a command line.
func Split(paths []string) (others, digests []string) {
	for _, path := range paths {
		if !digest.Is(path) {
			others = append(others, path)
		} else if !slices.ContainsFunc(digests, func(known string) bool { return logdir.Same(known, path) }) {
			digests = append(digests, path)
		}
	}
	return others, digests
}

const again = `stop that broker, and run "kafsck scrub --digest FILE LOGDIR" there`

// Load returns the brokers of these digests, except those whose log dirs are in the
// store: every machine can be given the same files. note gets the reason for each other
// digest that doesn't count; its broker is then one that wasn't seen. The store learns
// their metadata.
func Load(s *store.Store, paths []string, note func(format string, args ...any)) (brokers []*inventory.Broker, err error) {
	from := make(map[int32]string)
	for _, path := range paths {
		h, err := readHeader(s, path)
		switch {
		case err != nil:
			return nil, err
		case slices.ContainsFunc(s.Dirs(), func(d *logdir.Dir) bool { return d.Node() == h.BrokerID }):
		case h.Inventory == nil:
			note("note: %s is not used, because the daily scrub of broker %d only wrote a summary. To get a full digest, %s", path, h.BrokerID, again)
		case from[h.BrokerID] != "":
			return nil, fmt.Errorf("%s and %s are both of broker %d: give one digest of all its log dirs", from[h.BrokerID], path, h.BrokerID)
		default:
			if ranSince(s, h.Inventory) { // or its disk is an old backup, which the others must know
				note("note: %s is older than the last startup of broker %d; unless it was just written, %s", path, h.BrokerID, again)
			}
			brokers, from[h.BrokerID] = append(brokers, h.Inventory), path
		}
	}
	for _, b := range brokers {
		if b.Metadata != nil {
			s.Learn(b.Metadata.Cluster(from[b.Node], b.ClusterID, b.Node))
		}
	}
	return brokers, nil
}

// readHeader fails for a digest of another cluster.
func readHeader(s *store.Store, path string) (*digest.Header, error) {
	f, err := digest.Open(s.FS(), path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	f.Dirs = []string{path}
	for _, d := range s.Dirs() {
		own, err := digest.HeaderOf(d)
		if err == nil {
			err = f.SameCluster(own)
		}
		if err != nil {
			return nil, err
		}
	}
	return &f.Header, nil
}

// ranSince reports whether the available metadata shows a later run of the broker. Its
// epoch is the offset of its registration, which it must have read to be unfenced.
func ranSince(s *store.Store, b *inventory.Broker) bool {
	return b.MetadataOffset >= 0 && slices.ContainsFunc(s.Dirs(), func(d *logdir.Dir) bool {
		metadata := s.Cluster(d)
		if metadata == nil || metadata.Brokers[b.Node] == nil {
			return false
		}
		registered := metadata.Brokers[b.Node]
		return registered.Epoch > b.MetadataOffset && (!registered.Fenced || registered.InControlledShutdown)
	})
}
