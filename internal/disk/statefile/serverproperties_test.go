package statefile

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestServerProperties(t *testing.T) {
	for _, c := range []struct {
		text string
		node int32
		dirs string
		meta string
	}{
		{"node.id=7\nlog.dirs = /data1/kafka , /data2/kafka,, /data1/kafka\nlog.dir=/old\n", 7, "/data1/kafka /data2/kafka", "/data1/kafka"},
		{"broker.id=3\nlog.dir=/data\nmetadata.log.dir=/fast/meta\n", 3, "/data /fast/meta", "/fast/meta"},
		{"node.id=4\nbroker.id=3\nmetadata.log.dir=/b\nlog.dirs=/a,/b", 4, "/a /b", "/b"},
		{"node.id=${env:ID}\nlog.dirs=/a", -1, "/a", "/a"},
		{"node.id=1\nlog.dirs=/a,${env:DATA}/kafka", 1, "", ""},
		{"log.dirs=/a\nmetadata.log.dir=${file:/a:b}", -1, "", ""},
		{"# nothing\nlog.retention.hours=1\n", -1, defaultLogDir, defaultLogDir},
	} {
		s, err := ReadServerProperties(strings.NewReader(c.text), int64(len(c.text)))
		if err != nil || s.NodeID != c.node || !slices.Equal(s.Dirs(), strings.Fields(c.dirs)) || s.MetadataLogDir != c.meta {
			t.Errorf("%q: %+v, %v", c.text, s, err)
		}
	}
	for text, line := range map[string]int{"node.id=one": 1, "\nbroker.id=1.0": 2, "node.id=x\nbroker.id=1": 1} {
		_, err := ReadServerProperties(strings.NewReader(text), int64(len(text)))
		if fault, ok := errors.AsType[*Error](err); !ok || fault.Line != line {
			t.Errorf("%q: %v", text, err)
		}
	}
}
