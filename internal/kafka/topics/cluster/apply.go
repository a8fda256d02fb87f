package cluster

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// This file applies the records of the metadata log to an Image.

// apply applies a record as far as it can. It returns an error if a controller fails at the record, either in one of
// its managers (QuorumController.replay) or while it builds its image (MetadataDelta.replay).
// docs/dev/startup-preconditions.md lists these conditions.
func (im *Image) apply(kind string, v *message.Value) error {
	applier, known := appliers[kind]
	if !known {
		return fmt.Errorf("kafsck can't apply a %s", kind)
	}
	return applier(im, v)
}

// appliers has a row for every metadata record, except those that begin and end a transaction,
// which replay handles itself.
var appliers = map[string]func(im *Image, v *message.Value) error{
	"FEATURE_LEVEL_RECORD":                (*Image).feature,
	"REGISTER_BROKER_RECORD":              (*Image).registerBroker,
	"UNREGISTER_BROKER_RECORD":            (*Image).unregisterBroker,
	"BROKER_REGISTRATION_CHANGE_RECORD":   (*Image).changeBroker,
	"FENCE_BROKER_RECORD":                 func(im *Image, v *message.Value) error { return im.fence(v, true) },
	"UNFENCE_BROKER_RECORD":               func(im *Image, v *message.Value) error { return im.fence(v, false) },
	"REGISTER_CONTROLLER_RECORD":          (*Image).registerController,
	"UNREGISTER_CONTROLLER_RECORD":        (*Image).unregisterController,
	"TOPIC_RECORD":                        (*Image).topic,
	"REMOVE_TOPIC_RECORD":                 (*Image).removeTopic,
	"PARTITION_RECORD":                    (*Image).partition,
	"PARTITION_CHANGE_RECORD":             (*Image).changePartition,
	"CLEAR_ELR_RECORD":                    (*Image).clearELR,
	"CONFIG_RECORD":                       (*Image).config,
	"ACCESS_CONTROL_ENTRY_RECORD":         (*Image).acl,
	"REMOVE_ACCESS_CONTROL_ENTRY_RECORD":  (*Image).removeACL,
	"CLIENT_QUOTA_RECORD":                 (*Image).quota,
	"PRODUCER_IDS_RECORD":                 (*Image).producerIDs,
	"USER_SCRAM_CREDENTIAL_RECORD":        (*Image).scram,
	"REMOVE_USER_SCRAM_CREDENTIAL_RECORD": (*Image).removeScram,
	"DELEGATION_TOKEN_RECORD":             (*Image).token,
	"REMOVE_DELEGATION_TOKEN_RECORD": func(im *Image, v *message.Value) error {
		delete(im.Tokens, v.Get("tokenId").Text())
		return nil
	},
	"NO_OP_RECORD":              changeNothing,
	"ZK_MIGRATION_STATE_RECORD": zkMigrationState,
}

// changeNothing applies a record that affects no part of an Image.
func changeNothing(*Image, *message.Value) error { return nil }

// releaseError is the error for a record that only some releases refuse.
type releaseError struct {
	releases kafkaversion.Range
	reason   string
}

func (e *releaseError) Error() string { return e.reason }

func refusedBy(releases kafkaversion.Range, format string, args ...any) error {
	return &releaseError{releases: releases, reason: fmt.Sprintf(format, args...)}
}

// needsOneOf reports whether the cluster's metadata.version rules out every release that isn't in a range.
func (im *Image) needsOneOf(releases kafkaversion.Range) bool {
	level := kafkaversion.Feature{Name: kafkaversion.MetadataVersion, Level: im.Features[kafkaversion.MetadataVersion]}
	oldest := level.Readers().From
	var unknown kafkaversion.Version
	return oldest != unknown && releases.Has(oldest) && releases.Has(kafkaversion.Latest)
}

// feature sets a level; 0 removes the feature. Whether a release knows the level is checked with ReplayedFeatures.
func (im *Image) feature(v *message.Value) error {
	name, level := v.Get("name").Text(), int16(v.Get("featureLevel").Int)
	im.highest[name] = max(im.highest[name], level) // the highest level that the feature ever had
	if level == 0 {
		delete(im.Features, name)
	} else {
		im.Features[name] = level
	}
	isMetadataVersion := name == kafkaversion.MetadataVersion
	feature := kafkaversion.Feature{Name: name, Level: level}
	switch {
	case level < 0 || isMetadataVersion && level == 0:
		return fmt.Errorf("no release has the level %d of the feature %q", level, name)
	case isMetadataVersion && feature.Readers() == kafkaversion.Until(4): // even if a later record raises it
		return refusedBy(kafkaversion.Since(4), "it contains the old %s", feature)
	}
	return nil
}

// zkMigrationState checks a record that Kafka 4 ignores, and that affects no part of an Image.
func zkMigrationState(_ *Image, v *message.Value) error {
	const lastState = 4 // ZkMigrationState.ZK
	if state := v.Get("zkMigrationState").Int; state < 0 || state > lastState {
		return refusedBy(kafkaversion.Until(4), "the migration from ZooKeeper has the unknown state %d", state)
	}
	return nil
}

// nameOrNumber returns the name of a number, or the number itself if it has none.
func nameOrNumber(names map[int64]string, n int64) string {
	if name, ok := names[n]; ok {
		return name
	}
	return fmt.Sprint(n)
}

// uuids returns the elements of an array of UUIDs, nil for null.
func uuids(v *message.Value) []UUID {
	if v.Null {
		return nil
	}
	list := make([]UUID, len(v.Items))
	for i := range v.Items {
		list[i] = v.Items[i].UUID()
	}
	return list
}
