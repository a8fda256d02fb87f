package remote

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// This file loads digests, so that a repair can take brokers on other machines into account.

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

// howToWriteDigest is the advice for a digest that is incomplete or out of date.
const howToWriteDigest = `stop that broker, and run "kafsck scrub --digest FILE LOGDIR" there`

// Load returns the brokers that these digests describe, and adds their cluster metadata to the store. It
// skips the digests of brokers whose log dirs are in the store, so that the operator can give the same files
// on every machine. Of two digests of one broker, it takes the newer one.
// If a digest is unusable or may be out of date, Load explains that through note.
func Load(s *store.Store, paths []string, note func(format string, args ...any)) (brokers []*inventory.Broker, err error) {
	from := make(map[int32]string) // the path of each broker's digest
	for _, path := range paths {
		h, err := readHeader(s, path)
		if err != nil {
			return nil, err
		}
		switch earlier := slices.IndexFunc(brokers, func(b *inventory.Broker) bool { return b.Node == h.BrokerID }); {
		case slices.ContainsFunc(s.Dirs(), func(d *logdir.Dir) bool { return d.Node() == h.BrokerID }):
			// The broker's own log dirs are available, so its digest isn't needed.
		case h.Inventory == nil:
			note("note: %s is not used, because a digest from a routine scrub has too little detail to plan a repair. To get a full digest of broker %d, %s", path, h.BrokerID, howToWriteDigest)
		case earlier < 0:
			brokers = append(brokers, h.Inventory)
			from[h.BrokerID] = path
		case reflect.DeepEqual(h.Inventory, brokers[earlier]):
			// The advice to fetch a digest from each broker keeps those that were given, so this may be the same one again.
		default:
			older := path
			switch byDate := compareDates(s, h.Inventory, brokers[earlier]); {
			case byDate == 0:
				return nil, fmt.Errorf("%s and %s are both digests of broker %d: give only a current one, which covers all its log dirs", from[h.BrokerID], path, h.BrokerID)
			case byDate > 0:
				older = from[h.BrokerID]
				brokers[earlier] = h.Inventory
				from[h.BrokerID] = path
			}
			note("note: %s is not used, because %s is a newer digest of broker %d", older, from[h.BrokerID], h.BrokerID)
		}
	}
	for _, b := range brokers {
		if b.Metadata != nil {
			s.Learn(b.Metadata.Cluster(from[b.Node], b.ClusterID, b.Node))
		}
	}
	for _, b := range brokers {
		// It is still used, because a fresh digest looks just as old if the broker's disk was restored from a backup.
		if survey.IsOutdated(s, b) {
			note("note: %s is older than the last startup of broker %d; unless it was just written, %s", from[b.Node], b.Node, howToWriteDigest)
		}
	}
	return brokers, nil
}

// compareDates is positive if a is the newer of two digests of one broker, negative if b is, and 0 if nothing shows their order.
func compareDates(s *store.Store, a, b *inventory.Broker) int {
	// A digest without a metadata log may be that of only one disk, so it only replaces one that is known to be outdated.
	if a.MetadataOffset < 0 || b.MetadataOffset < 0 {
		return order.TrueFirst(survey.IsOutdated(s, a), survey.IsOutdated(s, b))
	}
	return cmp.Or(cmp.Compare(a.MetadataEpoch, b.MetadataEpoch), cmp.Compare(a.MetadataOffset, b.MetadataOffset))
}

// readHeader returns the header of a digest. It fails if the digest belongs to another cluster.
func readHeader(s *store.Store, path string) (*digest.Header, error) {
	f, err := digest.Open(s.FS(), path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	f.Dirs = []string{path} // so that an error names the file
	for _, d := range s.Dirs() {
		own, err := digest.HeaderOf(d)
		if err != nil {
			return nil, err
		}
		if err := f.SameCluster(own); err != nil {
			return nil, fmt.Errorf("%w: give only digests of the same cluster", err)
		}
	}
	return &f.Header, nil
}
