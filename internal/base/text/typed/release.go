package typed

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
)

// releaseForm matches the text around a version number in the name of a download or a jar, in
// metadata.version, in server.log, in an image's tag and at Amazon MSK.
var releaseForm = regexp.MustCompile(`^(?:v|kafka_2\.[\d.]+-|(?:.*[-/ ])?kafka(?: version)?[-: ]+)?` +
	`(\d+$|\d+(?:\.\d+){1,3})(?:[-.][a-z].*| \(.*\))?$`)

// Release parses a flag's value as a release of Kafka: 3.9, v3.9.0, 3.9-IV0, kafka_2.13-3.9.0, or Confluent's
// 7.9.0-ccs. note tells the user what kafsck assumes for a Confluent release, or for one newer than it knows.
func Release(s string) (v kafkaversion.Version, note string, err error) {
	s = strings.ToLower(strings.TrimSpace(s))
	m := releaseForm.FindStringSubmatch(s)
	if m == nil {
		return v, "", errors.New("expected a release of Kafka, as in 4.4 or 0.10.2.2")
	}
	if v, err = kafkaversion.Parse(m[1]); err != nil {
		_, why, _ := strings.Cut(err.Error(), ": ") // without the value
		return v, "", errors.New(why)
	}
	kafkaRelease, isConfluentNumber := inConfluent(v)
	confluent := strings.Contains(s, "-ccs") || strings.Contains(s, "-ce") || strings.Contains(s, "cp-kafka")
	latest := kafkaversion.Latest
	switch {
	case confluent && !isConfluentNumber:
		return v, "", errors.New("an unknown release of Confluent Platform: give the Apache Kafka release instead")
	case confluent:
		return kafkaRelease, "Confluent Platform: taken as Kafka " + kafkaRelease.Name(), nil
	case v.Before(latest[0], latest[1]+1):
		return v, "", nil
	}
	note = fmt.Sprintf("kafsck knows Kafka up to %s, and uses its rules", latest.Name())
	if isConfluentNumber {
		note += fmt.Sprintf("; for Confluent Platform %d.%d give %s", v[0], v[1], kafkaRelease.Name())
	}
	return v, note, nil
}

// inConfluent returns the release of Kafka in a release of Confluent Platform.
func inConfluent(v kafkaversion.Version) (kafkaversion.Version, bool) {
	switch major, minor := v[0], v[1]; {
	case major == 5 && minor <= 5:
		return kafkaversion.Version{2, minor}, true
	case major == 6 && minor <= 2:
		return kafkaversion.Version{2, 6 + minor}, true
	case major == 7 && minor <= 9, major == 8:
		return kafkaversion.Version{major - 4, minor}, true
	}
	return v, false
}
