//go:build kafka || recipes

package oracle

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// tools are Kafka's scripts, by the class that each runs.
var tools = map[string]string{
	"kafka-console-consumer.sh":       "org.apache.kafka.tools.consumer.ConsoleConsumer",
	"kafka-console-share-consumer.sh": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
	"kafka-consumer-groups.sh":        "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
	"kafka-delete-records.sh":         "org.apache.kafka.tools.DeleteRecordsCommand",
	"kafka-features.sh":               "org.apache.kafka.tools.FeatureCommand",
	"kafka-metadata-quorum.sh":        "org.apache.kafka.tools.MetadataQuorumCommand",
	"kafka-server-start.sh":           "kafka.Kafka",
	"kafka-share-groups.sh":           "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
	"kafka-storage.sh":                "kafka.tools.StorageTool",
	"kafka-topics.sh":                 "org.apache.kafka.tools.TopicCommand",
	"kafka-transactions.sh":           "org.apache.kafka.tools.TransactionsCommand",
}

// Tools writes Kafka's own scripts into a new directory, and returns it. Tests that
// run recommended commands put it on the PATH.
func (c *Client) Tools() string {
	c.tb.Helper()
	dir := c.tb.TempDir()
	h, err := c.harnessFor(BrokerOpts{})
	if err != nil {
		c.tb.Fatal(err)
	}
	for name, class := range tools {
		c.script(dir, name, h, class)
	}
	return dir
}

// mirrorVersion is the newest release whose MirrorMaker is in Maven's repositories.
const mirrorVersion = "4.3.1"

// MirrorMaker writes connect-mirror-maker.sh into a directory of scripts.
func (c *Client) MirrorMaker(dir string) {
	c.tb.Helper()
	h := c.server.harness
	jars, err := h.resolve("connect-mirror", mirrorVersion)
	if err != nil {
		c.tb.Fatal(err)
	}
	h.classpath = h.classes() + string(os.PathListSeparator) + jars
	c.script(dir, "connect-mirror-maker.sh", h, "org.apache.kafka.connect.mirror.MirrorMaker")
}

// script writes a script that runs a class.
func (c *Client) script(dir, name string, h harness, class string) {
	c.tb.Helper()
	words := append([]string{h.java}, h.jvmArgs(class)...)
	for i, w := range words {
		words[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
	}
	script := fmt.Sprintf("#!/bin/sh\nexec %s \"$@\"\n", strings.Join(words, " "))
	if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o700); err != nil {
		c.tb.Fatal(err)
	}
}
