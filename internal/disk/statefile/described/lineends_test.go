package described

import (
	"errors"
	"strings"
	"testing"
)

func TestARefusalNamesCRLineEnds(t *testing.T) {
	const output = "Topic: a\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: \r" +
		"\tTopic: a\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\r" +
		"\tTopic: a\tPartition: 1\tLeader: 1\tReplicas: 1\tIsr: 1\r" +
		"Topic: b\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: \r" +
		"\tTopic: b\tPartition: 0\tLeader: 1\tReplicas: 1\tIsr: 1\r"
	if _, err := Read(strings.NewReader(output)); !errors.Is(err, errBareCR) {
		t.Errorf("got %v", err)
	}
	if _, err := Read(strings.NewReader(strings.ReplaceAll(output, "\r", "\r\n"))); err != nil {
		t.Error(err)
	}
}
