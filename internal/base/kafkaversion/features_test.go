package kafkaversion

import (
	"slices"
	"testing"
)

// The levels are what latestProduction returns in the kafka-server-common of each release.
func TestHighestLevelOfEachRelease(t *testing.T) {
	names := []string{MetadataVersion, KRaftVersion, "transaction.version", "group.version", "eligible.leader.replicas.version", "share.version", "streams.version", "future.version"}
	for release, levels := range map[Version][8]int16{
		{3, 8, 1}: {20},
		{3, 9, 1}: {21, 1},
		{4}:       {25, 1, 2, 1, 1},
		{4, 1}:    {27, 1, 2, 1, 1, 1},
		{4, 2}:    {29, 1, 2, 1, 1, 1, 1},
		{4, 3}:    {30, 1, 2, 1, 1, 1, 1},
		{4, 4}:    {33, 1, 2, 1, 1, 2, 1},
	} {
		for i, name := range names {
			highest, above := Feature{name, levels[i]}, Feature{name, levels[i] + 1}
			if highest.Level > 0 && (!highest.Readers().Has(release) || highest.Newer()) {
				t.Errorf("%v supports %v, but its readers are %v", release, highest, highest.Readers())
			}
			if above.Readers().Has(release) || release == Latest && !above.Newer() {
				t.Errorf("%v doesn't support %v, but its readers are %v", release, above, above.Readers())
			}
		}
	}
}

func TestOldMetadataIsNotNewer(t *testing.T) {
	if f := (Feature{MetadataVersion, 6}); f.Newer() || f.Readers() != Until(4) {
		t.Errorf("%v: newer %v, readers %v", f, f.Newer(), f.Readers())
	}
}

func TestFeatures(t *testing.T) {
	got := Features(map[string]int16{"share.version": 1, "group.version": 1, KRaftVersion: 0, "confluent.metadata.version": 127})
	if want := []Feature{{"group.version", 1}, {"share.version", 1}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Every release of Kafka since 3.3 has raised metadata.version. If Latest has no step of its own,
// someone added a release and forgot its feature levels.
func TestLatestHasItsFeatureLevels(t *testing.T) {
	steps := featureSteps[MetadataVersion]
	if newest := steps[len(steps)-1].release; newest != Latest {
		t.Errorf("featureSteps ends with Kafka %s, but Latest is %s", newest.Name(), Latest.Name())
	}
}
