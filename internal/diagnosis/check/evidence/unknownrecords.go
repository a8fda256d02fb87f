package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
)

// UnknownRecords returns a warning about the records whose types the log's metadata.version doesn't have
// (MetadataRecordSerde), or nil. Confluent Server has types and features of its own.
func (c *Cluster) UnknownRecords() *finding.Finding {
	ofApache := c.Features[kafkaversion.MetadataVersion] > 0 && c.Features["confluent.metadata.version"] == 0
	hasUnknown := c.Undamaged && c.Skipped > 0 // the replay skipped records, although the log has no damage
	// A feature level that is newer than any release that kafsck knows would explain the unknown records.
	if !hasUnknown || !ofApache || slices.ContainsFunc(c.ReplayedFeatures(), kafkaversion.Feature.Newer) {
		return nil
	}
	message := fmt.Sprintf("%s has %s that Apache Kafka can't read", c.Path, text.Count(c.Skipped, "record"))
	return new(newMismatch(finding.Warning, finding.RecordUndecodable, c.Path, brokerDoesNotStart, message))
}

// reportUnknownMetadataRecords adds that warning for the metadata log in this log dir.
func (f *startupCheck) reportUnknownMetadataRecords() {
	own := f.ownMetadataLog()
	if own == nil {
		return
	}
	if unknown := own.UnknownRecords(); unknown != nil {
		f.Unverified = append(f.Unverified, *unknown)
	}
}
