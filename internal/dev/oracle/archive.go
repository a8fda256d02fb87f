//go:build kafka || recipes

package oracle

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// withClassArchive returns a harness whose JVMs map the classes of a broker from an archive (Java's class data
// sharing) instead of loading and verifying them. That saves more than half of the CPU time of a broker's startup.
// The first call for a release creates the archive. A JVM that can't use it loads the classes as usual.
func (c *Client) withClassArchive(h harness, release string) (harness, error) {
	stem := filepath.Join(filepath.Dir(h.classes()), "broker-"+release)
	jar, archive := stem+".jar", stem+".jsa"
	unlock, err := lock(archive + ".lock")
	if err != nil {
		return harness{}, err
	}
	defer unlock()
	classes := h.classes()
	h.classpath = jar + strings.TrimPrefix(h.classpath, classes) // an archive can't refer to a directory
	if _, err := os.Stat(archive); err != nil {
		if err := writeJar(jar, classes); err != nil {
			return harness{}, fmt.Errorf("oracle: %w", err)
		}
		if err := c.writeClassArchive(archive, h, release); err != nil {
			return harness{}, fmt.Errorf("oracle: class archive for Kafka %s: %w", release, err)
		}
	}
	h.args = slices.Concat(h.args, []string{"-XX:SharedArchiveFile=" + archive, "-Xlog:cds*=off"})
	return h, nil
}

func writeJar(path, classes string) error {
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	if err := errors.Join(w.AddFS(os.DirFS(classes)), w.Close()); err != nil {
		return err
	}
	return os.WriteFile(path, jar.Bytes(), 0o644)
}

// writeClassArchive lets a broker do some ordinary work, and archives the classes that it has loaded.
func (c *Client) writeClassArchive(archive string, h harness, release string) error {
	tmp, err := os.MkdirTemp(filepath.Dir(archive), "archive-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)
	list, written := filepath.Join(tmp, "classes"), filepath.Join(tmp, "archive")
	report, err := c.brokerCheck(filepath.Join(tmp, "data"), BrokerOpts{
		Release:   release,
		Format:    true,
		Create:    []Topic{{Name: "t", Partitions: 1}},
		Produce:   []Produce{{Topic: "t", Count: 1, Codec: "none"}},
		classList: list,
	})
	if err != nil {
		return err
	}
	if !report.OK {
		return report.Failure
	}
	dump := exec.Command(h.java, h.jvmArgs("-Xshare:dump", "-XX:SharedClassListFile="+list, "-XX:SharedArchiveFile="+written)...)
	if out, err := dump.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, tail(out, 4000))
	}
	return os.Rename(written, archive)
}
