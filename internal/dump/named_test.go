package dump

import "testing"

func TestANamedIndexIsCheckedWithoutTheOthers(t *testing.T) {
	wrongTime := changes{"4.timeindex": timeEntry(55, 2)}
	sampleCases{
		{"the wrong one", wrongTime, "4.timeindex", "", counts{"timeindex-mismatch": 1}},
		{"its neighbour", wrongTime, "4.index", "", counts{"timeindex-mismatch": 0}},
		{"a missing neighbour", changes{"4.timeindex": nil}, "4.index", "", counts{"timeindex-missing": 0}},
		{"an empty .timeindex", changes{"4.log": {}, "4.index": {}, "4.timeindex": {}}, "4.timeindex", "", counts{"is empty": 0, "timestamp:": 0}},
	}.run(t)
}

func TestABackupIsOnlyDumpedIfItIsNamed(t *testing.T) {
	const backup = "4.log.bak-20240101T000000Z"
	changed := changes{backup: logOf(batchAt(4))}
	sampleCases{
		{"the directory", changed, ".", "", counts{".bak-": 0}},
		{"the file", changed, backup, "", counts{"baseOffset: 4 ": 1}},
	}.run(t)
}

func TestAnUnknownFileIsAnErrorInAnyFormat(t *testing.T) {
	unknown := changes{"notes.txt": []byte("These are not records.\n")}
	sampleCases{{"a format string", unknown, "notes.txt", "%s", counts{"failed:": 1}}}.run(t)
}

func TestAConsumerGetsTheRecordsOfASwapFile(t *testing.T) {
	swapped := changes{"4.log.swap": logOf(batchAt(4), batchAt(7))}
	sampleCases{{"named", swapped, "4.log.swap", "committed <%o>", counts{"<4><7>": 1}}}.run(t)
}

func TestADumpQuotesNothingFromAMalformedFile(t *testing.T) {
	malformed := changes{"leader-epoch-checkpoint": []byte("0\n1\nsecret\n")}
	sampleCases{
		{"plain", malformed, "leader-epoch-checkpoint", "", counts{"checkpoint-malformed": 1, "secret": 0}},
		{"redacted", malformed, "leader-epoch-checkpoint", "redacted", counts{"checkpoint-malformed": 1, "secret": 0}},
	}.run(t)
}
