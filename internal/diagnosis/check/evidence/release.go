package evidence

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file predicts whether a node starts after an upgrade or a downgrade.
//
// The first argument of f.report says whether the failure is certain. If so, the finding is an error, and
// otherwise an unverified warning. Here, nothing counts as certain in a log dir without meta.properties.

// checkKafkaRelease checks that the Kafka release which the user named can use the cluster's metadata.
func (f *startupCheck) checkKafkaRelease() {
	v := f.setup.Version
	if v == (kafkaversion.Version{}) || f.Cluster == nil {
		return
	}
	if f.isFirstLogDir() { // report these only once for each broker
		f.finalFeatures(v)
		f.segmentBytes(v)
	}
	f.earlierRecords(v)
}

// unusable returns the features that a release doesn't start with.
func unusable(features []kafkaversion.Feature, v kafkaversion.Version) []kafkaversion.Feature {
	return slices.DeleteFunc(features, func(feature kafkaversion.Feature) bool { return feature.Readers().Has(v) })
}

// finalFeatures reports the cluster's current feature levels that the release doesn't support, in one finding. The
// feature that needs the newest release comes first, because it tells the operator what to install.
func (f *startupCheck) finalFeatures(v kafkaversion.Version) {
	features := unusable(f.Cluster.FinalFeatures(), v)
	if len(features) == 0 {
		return
	}
	newest := slices.MaxFunc(features, func(a, b kafkaversion.Feature) int {
		firstA := a.Readers().From
		firstB := b.Readers().From
		return slices.Compare(firstA[:], firstB[:])
	})
	message := fmt.Sprintf("Kafka %s can't use %s (for releases %s)", v.Name(), newest, newest.Readers())
	var others []string
	for _, feature := range features {
		if feature != newest {
			others = append(others, feature.String())
		}
	}
	if others != nil {
		message += ". Nor can it use " + text.List(others, "or")
	}
	f.report(f.MetaProperties != nil, finding.ReleaseMismatch, f.Path, brokerDoesNotStart, "%s", message)
}

// earlierRecords reports a record that the release refuses, such as a feature level that has changed since. A
// controller replays it until a snapshot replaces it.
func (f *startupCheck) earlierRecords(v kafkaversion.Version) {
	c := f.ownMetadataLog() // the copy in this log dir, or nil if it has none in use
	// Only controllers are affected. If even the current levels are unusable, finalFeatures has reported that.
	if c == nil || f.Broker.Role == RoleBroker || len(unusable(f.Cluster.FinalFeatures(), v)) > 0 {
		return
	}
	// The node's role may be unknown, so the failure is only certain for a known controller.
	certain := f.MetaProperties != nil && f.Broker.Role == RoleController
	if lowered := unusable(c.ReplayedFeatures(), v); len(lowered) > 0 {
		f.report(certain, finding.ReleaseMismatch, f.Path, brokerDoesNotStart,
			"a controller of Kafka %s fails when it replays the earlier %s from the metadata log; run the newer release until it has written a metadata snapshot", v.Name(), lowered[0])
	}
	for _, refusal := range c.RefusedBySome {
		if refusal.Releases.Has(v) {
			f.report(certain, finding.ReleaseMismatch, f.Path, brokerDoesNotStart,
				"a controller of Kafka %s fails when it replays the metadata log, because %s; run the release that ran before until that is corrected and it has written a metadata snapshot", v.Name(), refusal.Reason)
		}
	}
}

// Since 4.1, LogConfig refuses smaller segments (KAFKA-19080). No other limit of a topic's
// config differs between 3.9 and 4.4.
const leastSegmentBytes = 1 << 20

// segmentBytes reports the topics whose segments are too small for the release.
func (f *startupCheck) segmentBytes(v kafkaversion.Version) {
	if v.Before(4, 1) {
		return
	}
	for _, c := range f.Cluster.SortedConfigs() {
		if c.Name != "segment.bytes" || c.Type != "topic" || c.Value == nil {
			continue
		}
		if n, err := strconv.ParseInt(strings.TrimSpace(*c.Value), 10, 64); err == nil && n < leastSegmentBytes {
			f.report(f.MetaProperties != nil, finding.ReleaseMismatch, f.Path, brokerDoesNotStart+": ConfigException", "Kafka %s refuses segment.bytes=%d of the topic %s: the minimum is %d", v.Name(), n, c.Resource.Name, leastSegmentBytes)
		}
	}
}
