//go:build recipes

package recipes

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var strimziReleases = []string{"0.45.0", "0.51.0", "1.2.0"}

// The setting and the annotation of docs/kubernetes.md are those of Strimzi's own model,
// from which its CRDs are generated.
func TestStrimziKnowsTheSettings(t *testing.T) {
	page := read(t, recipe("../kubernetes.md"))
	snippet := regexp.MustCompile("(?s)\n\\*\\*Strimzi\\.\\*\\*.*?```yaml\n(.*?)```").FindStringSubmatch(page)
	if snippet == nil {
		t.Fatal("the page has no setting for Strimzi")
	}
	pool := filepath.Join(t.TempDir(), "pool.yaml")
	if err := os.WriteFile(pool, []byte(snippet[1]), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, release := range strimziReleases {
		t.Run(release, func(t *testing.T) {
			printed := output(t, "testdata/strimzi", "java", "-cp", strimziJars(t, release), "NodePool.java", pool)
			seconds, pause, _ := strings.Cut(strings.TrimSpace(printed), "\n")
			if seconds != "600" {
				t.Errorf("a pod gets %s seconds to stop", seconds)
			}
			if !strings.Contains(commandsOf(t, "2."), " "+pause+"=true") {
				t.Errorf("step 2 doesn't set %s", pause)
			}
		})
	}
}

// strimziJars downloads the model of a release with Maven, and returns its class path.
func strimziJars(t *testing.T, release string) string {
	t.Helper()
	list := filepath.Join(t.TempDir(), "classpath")
	err := setUp("mvn", "-q", "-B", "-f", "testdata/strimzi/pom.xml", "-Dstrimzi.version="+release,
		"-Dmdep.outputFile="+list, "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath")
	if err != nil {
		t.Fatal(err)
	}
	return read(t, list)
}
