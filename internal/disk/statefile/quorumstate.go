package statefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
)

// QuorumState is the content of quorum-state: the votes of a KRaft node in
// elections. Version 0 has ClusterID, AppliedOffset and CurrentVoters, version 1
// (kraft.version 1 and later) VotedDirectoryID; fields that a version doesn't have
// are nil. LeaderID and VotedID are −1 for none.
type QuorumState struct {
	DataVersion      int16   `json:"dataVersion"`
	ClusterID        *string `json:"clusterId"`
	LeaderID         int32   `json:"leaderId"`
	LeaderEpoch      int32   `json:"leaderEpoch"`
	VotedID          int32   `json:"votedId"`
	VotedDirectoryID *UUID   `json:"votedDirectoryId"`
	AppliedOffset    *int64  `json:"appliedOffset"`
	CurrentVoters    []Voter `json:"currentVoters"`
}

// Voter is a member of the quorum in a version 0 file.
type Voter struct {
	VoterID int32 `json:"voterId"`
}

// AppendFirstQuorumState appends the file of a node that has seen no election yet. It has
// version 0, which every release reads, and which a dynamic quorum replaces.
func AppendFirstQuorumState(b []byte, voters []int32) []byte {
	b = append(b, `{"clusterId":"","leaderId":-1,"leaderEpoch":0,"votedId":-1,"appliedOffset":0,"currentVoters":[`...)
	for i, id := range voters {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `{"voterId":%d}`, id)
	}
	return append(b, `],"data_version":0}`...)
}

// ReadQuorumState reads a quorum-state file (FileQuorumStateStore,
// QuorumStateData). It is one JSON object on the first line, and data_version
// determines which fields are required. Anything after it is ignored. For a damaged
// file, the result has the values before the fault, and −1 elsewhere.
func ReadQuorumState(r io.ReaderAt, size int64) (QuorumState, error) {
	q := QuorumState{LeaderID: -1, LeaderEpoch: -1, VotedID: -1}
	data, err := readText(r, size)
	if err != nil {
		return q, err
	}
	if fault := q.parse(data); fault != nil {
		return q, fault
	}
	return q, nil
}

func (q *QuorumState) parse(data []byte) *Error {
	if bad := checkUTF8(data); bad != nil {
		return bad
	}
	lines := splitLines(data)
	if len(lines) == 0 {
		return &Error{
			Position: 0, Kind: ErrMalformed, Cause: errors.New("the file is empty"),
			broker: javaException("EOFException", "File ended prematurely."),
		}
	}
	object, position, err := decodeObject([]byte(lines[0].text))
	if err != nil {
		return &Error{Line: 1, Position: position, Kind: ErrMalformed, Cause: err, broker: javaException("IOException", "")}
	}
	raw, ok := object["data_version"]
	if !ok {
		return quorumFault(ErrMalformed, errors.New("data_version is missing"), "IOException", "")
	}
	if q.DataVersion = quorumVersion(raw); q.DataVersion < 0 || q.DataVersion > 1 {
		return quorumFault(ErrVersion, fmt.Errorf("data_version %d, not 0 or 1", q.DataVersion), "IllegalStateException",
			fmt.Sprintf("data_version (%d) is not within the min (0) and max (1) supported version", q.DataVersion))
	}
	return q.fields(quorumObject{object, q.DataVersion})
}

// fields reads the fields that the version requires, in the order of Kafka's
// reader.
func (q *QuorumState) fields(o quorumObject) (fault *Error) {
	if o.version == 0 {
		var id string
		if id, fault = o.text("clusterId"); fault != nil {
			return fault
		}
		q.ClusterID = &id
	}
	for _, f := range []struct {
		name string
		to   *int32
	}{{"leaderId", &q.LeaderID}, {"leaderEpoch", &q.LeaderEpoch}, {"votedId", &q.VotedID}} {
		if fault = o.int32("QuorumStateData", f.name, f.to); fault != nil {
			return fault
		}
	}
	if o.version == 0 {
		return q.fieldsV0(o)
	}
	text, fault := o.text("votedDirectoryId")
	if fault != nil {
		return fault
	}
	id, err := ParseUUID(text)
	if err != nil {
		return quorumFault(ErrMalformed, fmt.Errorf("votedDirectoryId: %w", err), "IllegalArgumentException", "")
	}
	q.VotedDirectoryID = &id
	return nil
}

func (q *QuorumState) fieldsV0(o quorumObject) *Error {
	raw, fault := o.required("QuorumStateData", "appliedOffset")
	if fault != nil {
		return fault
	}
	offset, err := jsonInteger(raw, 64)
	if err != nil {
		return badQuorumNumber("appliedOffset", raw)
	}
	q.AppliedOffset = &offset
	if raw, fault = o.required("QuorumStateData", "currentVoters"); fault != nil {
		return fault
	}
	var voters []json.RawMessage
	if err := json.Unmarshal(raw, &voters); err != nil || voters == nil {
		class := "RuntimeException"
		if string(raw) == "null" {
			class = "NullPointerException"
		}
		return quorumFault(ErrMalformed, errors.New("currentVoters is not a list"), class, "")
	}
	q.CurrentVoters = make([]Voter, 0, len(voters))
	for _, raw := range voters {
		var voter Voter
		var object map[string]json.RawMessage
		// If the voter isn't a JSON object, the map stays empty, and voterId is reported as missing.
		_ = json.Unmarshal(raw, &object)
		if fault := (quorumObject{object, o.version}).int32("Voter", "voterId", &voter.VoterID); fault != nil {
			return fault
		}
		q.CurrentVoters = append(q.CurrentVoters, voter)
	}
	return nil
}

// quorumObject is a JSON object read by the rules of one data_version.
type quorumObject struct {
	object  map[string]json.RawMessage
	version int16
}

func (o quorumObject) required(javaClass, name string) (json.RawMessage, *Error) {
	raw, ok := o.object[name]
	if !ok {
		return nil, quorumFault(ErrMalformed, fmt.Errorf("%s is missing", name), "RuntimeException",
			fmt.Sprintf("%s: unable to locate field '%s', which is mandatory in version %d", javaClass, name, o.version))
	}
	return raw, nil
}

func (o quorumObject) text(name string) (string, *Error) {
	raw, fault := o.required("QuorumStateData", name)
	if fault != nil {
		return "", fault
	}
	s, err := jsonString(raw)
	if err != nil {
		return "", quorumFault(ErrMalformed, isNot(name, "a string", string(raw)), "RuntimeException", "")
	}
	return s, nil
}

func (o quorumObject) int32(javaClass, name string, to *int32) *Error {
	raw, fault := o.required(javaClass, name)
	if fault != nil {
		return fault
	}
	v, err := jsonInteger(raw, 32)
	if err != nil {
		return badQuorumNumber(name, raw)
	}
	*to = int32(v)
	return nil
}

// quorumVersion reads data_version like Jackson's shortValue: the low 16 bits of a
// number, 0 for anything else.
func quorumVersion(raw json.RawMessage) int16 {
	if v, err := jsonInteger(raw, 64); err == nil {
		return int16(v)
	}
	if f, err := strconv.ParseFloat(string(raw), 64); err == nil && f > -(1<<31) && f < 1<<31 {
		return int16(int32(f))
	}
	return 0
}

func badQuorumNumber(name string, raw json.RawMessage) *Error {
	return quorumFault(ErrMalformed, isNot(name, "an integer", string(raw)), "NumberFormatException", "")
}

// quorumFault returns a fault in the JSON object. kind and cause are kafsck's description of it, and class and message
// describe the Java exception that a broker throws when it reads the file. message is "" if only the class is modelled.
func quorumFault(kind, cause error, class, message string) *Error {
	return &Error{Line: 1, Position: 0, Kind: kind, Cause: cause, broker: javaException(class, message)}
}
