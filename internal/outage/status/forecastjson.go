package status

import (
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file has the JSON output of kafsck recovery. There is a startObject for each log dir, a decisionObject for each
// action on a file, and a forecastObject for each partition.

// startObject describes the startup of one log dir. CleanShutdownMarker says whether the marker file exists, and
// Clean whether the simulated broker starts as after a clean shutdown. They differ if --unclean makes it ignore the
// marker. RecoveryPoints and LogStarts say whether those checkpoints are "used" or "malformed". Failure stops the
// broker before it loads any partition here.
type startObject struct {
	Type                string          `json:"type"`
	Path                string          `json:"path"`
	CleanShutdownMarker bool            `json:"cleanShutdownMarker"`
	Clean               bool            `json:"clean"`
	Partitions          int             `json:"partitions"`
	RecoveryPoints      string          `json:"recoveryPoints"`
	LogStarts           string          `json:"logStarts"`
	Findings            []FindingObject `json:"findings"`
	Failure             *failureObject  `json:"failure"`
}

// decisionObject is what startup does to one file, such as truncating it.
type decisionObject struct {
	Type       string           `json:"type"`
	File       string           `json:"file"`
	BaseOffset jsonvalue.Offset `json:"baseOffset"`
	Action     startup.Action   `json:"action"`
	SizeBefore int64            `json:"sizeBefore"`
	SizeAfter  int64            `json:"sizeAfter"`
	Position   jsonvalue.Offset `json:"position"`
	Reason     string           `json:"reason"`
	Message    string           `json:"message"`
	Lost       lossObject       `json:"lost"`
}

// forecastObject is the outcome for one partition. Its offsets are null if the log doesn't load. It has several
// kinds of loss:
//
//   - Lost is what startup removes. IntactAfterDamage is the part of it that has valid checksums.
//   - PastLogEnd stays in the newest segment, but past the log end offset, so it can't be fetched.
//   - AlreadyLost are offsets that are missing before startup.
//   - AfterStart is what the broker deletes, renames to -stray or truncates as a follower after loading.
//   - Expiring counts the records if retention deletes all of them right after startup.
//
// Copies lists the brokers with the other replicas. Interval and MaxIndexSize are the settings with which
// indexes are rebuilt. Outcome is Damage if the partition is unavailable or lacks records after startup.
type forecastObject struct {
	Type              string             `json:"type"`
	Path              string             `json:"path"`
	Partition         string             `json:"partition"`
	Loads             bool               `json:"loads"`
	Failure           *failureObject     `json:"failure"`
	LogDirOffline     bool               `json:"logDirOffline"`
	Clean             bool               `json:"clean"`
	LogStartOffset    *int64             `json:"logStartOffset"`
	LogEndOffset      *int64             `json:"logEndOffset"`
	LastStableOffset  *int64             `json:"lastStableOffset"`
	RecoveryPoint     *int64             `json:"recoveryPoint"`
	Segments          []startup.Segment  `json:"segments"`
	Lost              lossObject         `json:"lost"`
	IntactAfterDamage intactObject       `json:"intactAfterDamage"`
	PastLogEnd        lossObject         `json:"pastLogEnd"`
	BytesToRead       int64              `json:"bytesToRead"`
	Forgotten         forgottenObject    `json:"forgotten"`
	AlreadyLost       lossObject         `json:"alreadyLost"`
	AfterStart        []facts.AfterStart `json:"afterStart"`
	Copies            CopiesObject       `json:"copies"`
	Findings          []FindingObject    `json:"findings"`
	Expiring          int64              `json:"expiring"`
	Interval          settingObject      `json:"interval"`
	MaxIndexSize      settingObject      `json:"maxIndexSize"`
	// Damage is the row that the partition has in the table, if any. It covers all its given replicas.
	Damage  *DamageRow      `json:"damage,omitempty"`
	Outcome outcome.Outcome `json:"exit"`
}

type lossObject struct {
	Batches        jsonvalue.Offset `json:"batches"` // null if only offsets are known
	Records        int64            `json:"records"`
	Bytes          jsonvalue.Offset `json:"bytes"`
	FirstOffset    jsonvalue.Offset `json:"firstOffset"`
	LastOffset     jsonvalue.Offset `json:"lastOffset"`
	FirstTimestamp jsonvalue.Offset `json:"firstTimestamp"`
	LastTimestamp  jsonvalue.Offset `json:"lastTimestamp"`
}

type failureObject struct {
	Class    string           `json:"class"`
	Message  string           `json:"message"`
	File     string           `json:"file"`
	Position jsonvalue.Offset `json:"position"`
	Reason   string           `json:"reason"`
}

type intactObject struct {
	Batches int64 `json:"batches"`
	Records int64 `json:"records"`
}

// forgottenObject counts the producers and open transactions that are in the log, but unknown to the broker.
// That happens if it finds no producer snapshot after a clean shutdown.
type forgottenObject struct {
	Producers    int64 `json:"producers"`
	Transactions int   `json:"transactions"`
}

type settingObject struct {
	Value  int64         `json:"value"`
	Source *store.Source `json:"source"`
}

// Each passes the JSON objects of the forecast to put, in the order of the output.
func (f *Forecast) Each(names Names, put func(any)) {
	rowOf := f.Table.ByPlace()
	for _, d := range f.Dirs {
		// If the user named only some partitions, the log dir's own files weren't checked.
		if d.FullyChecked {
			put(dirObject(names, d))
		}
		for _, forecast := range f.ByLogDir[d] {
			for i := range forecast.Decisions {
				x := &forecast.Decisions[i]
				put(decisionObject{
					Type: "recovery-decision", File: names.Path(x.File), BaseOffset: jsonvalue.Offset(x.BaseOffset), Action: x.Action, SizeBefore: x.SizeBefore,
					SizeAfter: x.SizeAfter, Position: jsonvalue.Offset(x.Position), Reason: x.Reason, Message: names.Text(x.Text), Lost: loss(names, &x.Lost),
				})
			}
			summary := objectOf(names, forecast)
			if row := rowOf[forecast.Replica.DirName()]; row != nil {
				summary.Damage = row.object(names)
			}
			put(summary)
		}
	}
}

// dirObject describes a log dir. Its findings are only the objections, which are the reasons not to start the broker.
func dirObject(names Names, d *facts.LogDir) startObject {
	state := func(kind logdir.Kind) string {
		if d.Evidence.Listing.Checkpoint(kind).Damaged() {
			return "malformed"
		}
		return "used"
	}
	return startObject{
		Type: "recovery-log-dir", Path: names.Path(d.Path), CleanShutdownMarker: d.Evidence.CleanShutdown, Clean: d.Clean, Partitions: d.Listed(),
		RecoveryPoints: state(logdir.KindRecoveryPoints), LogStarts: state(logdir.KindLogStarts),
		Failure: failure(names, d.Refusal), Findings: findingObjects(names, d.Objections()...),
	}
}

func objectOf(names Names, f *facts.PartitionForecast) forecastObject {
	o := forecastObject{
		Type: "recovery-summary", Path: names.Path(f.Path), Partition: names.Partition(f.Name()), Loads: f.Loads, Failure: failure(names, f.Failure),
		LogDirOffline: f.TakesLogDirOffline(), Clean: f.Options.Clean, Segments: append([]startup.Segment{}, f.Segments...), Lost: loss(names, &f.Lost),
		IntactAfterDamage: intactObject{f.Lost.IntactBatches, f.Lost.IntactRecords}, PastLogEnd: loss(names, &f.PastEnd), BytesToRead: f.Work().Bytes,
		Forgotten:   forgottenObject{f.Forgotten.Producers, len(f.Forgotten.Transactions)},
		AlreadyLost: missingRecordsObject(names, f),
		AfterStart:  append([]facts.AfterStart{}, f.After...), Copies: copiesObject(&f.Replica.Copies), Findings: findingObjects(names, f.Findings...),
		Interval:     settingObject{f.Interval.Value, jsonvalue.OrNull(f.Interval.Source)},
		MaxIndexSize: settingObject{f.MaxIndexSize.Value, jsonvalue.OrNull(f.MaxIndexSize.Source)},
		Outcome:      outcome.Damage.If(f.Damage()),
	}
	if expiring := f.Replica.Expires; expiring != nil {
		o.Expiring = names.Number(expiring.Records())
	} else if early := f.Replica.ExpiresEarly; early != nil && early.LastOffset+1 >= f.LogEnd {
		o.Expiring = names.Number(f.LogEnd - f.LogStart)
	}
	if f.Loads {
		o.LogStartOffset, o.LogEndOffset = new(names.Number(f.LogStart)), new(names.Number(f.LogEnd))
		o.LastStableOffset, o.RecoveryPoint = new(names.Number(f.LastStable)), new(names.Number(f.RecoveryPoint))
	}
	return o
}

func loss(names Names, x *startup.Loss) lossObject {
	return lossObject{jsonvalue.Offset(x.Batches), x.Records, jsonvalue.Offset(x.Bytes),
		number(names, x.FirstOffset), number(names, x.LastOffset), number(names, x.FirstTime), number(names, x.LastTime)}
}

func failure(names Names, f *startup.Failure) *failureObject {
	if f == nil {
		return nil
	}
	return &failureObject{f.SimpleClass(), names.Text(f.Message), names.Path(f.File), jsonvalue.Offset(f.Position), f.Reason}
}

// missingRecordsObject describes the records that are gone before startup. Only their offsets are known.
func missingRecordsObject(names Names, f *facts.PartitionForecast) lossObject {
	const unknown = -1 // null in JSON
	return lossObject{
		Records:        names.Number(f.Missing),
		FirstOffset:    number(names, f.First),
		LastOffset:     number(names, f.Last),
		Batches:        unknown,
		Bytes:          unknown,
		FirstTimestamp: unknown,
		LastTimestamp:  unknown,
	}
}
