package clusterview

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file prints the result of kafsck cluster: the KRaft metadata, as replayed from __cluster_metadata.

// Cluster prints the metadata of a cluster as far as it could be read. result may be nil.
func Cluster(p *ui.Printer, result *cluster.Result, err error) {
	if errors.Is(err, cluster.ErrTooEarly) {
		p.ComplainOfReplay(outcome.NotFound, fmt.Errorf("%w; give a later one, or leave out --at to see the newest metadata", err))
		return
	}
	p.ReportIfError(err)
	if result == nil {
		return
	}
	switch p.Format {
	case ui.JSON:
		clusterJSON(p, result)
	case ui.Table:
		p.Table([]string{"topic", "topic id", "partitions", "without leader", "under-replicated", "config overrides"}, clusterTopicRows(result))
		p.NoteBelowTable(fmt.Sprintf("These are the topics as of offset %d of the metadata log.", result.LastOffset))
	default:
		clusterText(p, result)
	}
	if result.OpenTransaction != nil {
		p.Note("the metadata transaction %q is unfinished, so the output leaves out its %s", *result.OpenTransaction, text.Count(result.Pending, "record"))
	}
	if result.HasOnlyIndexes {
		p.ReportIncomplete("%s: the metadata may be incomplete, because the directory has indexes, but no .log", result.Path)
	}
	p.NoteSkipped(result.Skipped)
	adviceIfDamaged := p.AfterDamagedReplay("this metadata may be incomplete")
	p.CloseWith(adviceIfDamaged)
}

// clusterTopicRows returns a row for each topic, which counts its offline and under-replicated partitions.
func clusterTopicRows(r *cluster.Result) [][]string {
	var rows [][]string
	for _, t := range r.SortedTopics() {
		var withoutLeader, underReplicated int
		for _, p := range t.Partitions {
			if p.Leader < 0 {
				withoutLeader++
			}
			if len(p.ISR) < len(p.Replicas) {
				underReplicated++
			}
		}
		configs := r.Configs[cluster.Resource{Type: "topic", Name: t.Name}]
		rows = append(rows, []string{
			t.Name, t.ID.String(), text.Int(len(t.Partitions)), text.Int(withoutLeader), text.Int(underReplicated), text.Int(len(configs)),
		})
	}
	return rows
}

func clusterText(p *ui.Printer, r *cluster.Result) {
	p.Line("cluster %s, offset %d, epoch %d, %s", text.Quote(ui.CellOf(r.ClusterID)), r.LastOffset, r.LastEpoch, text.Time(r.LastTimestamp))
	if c := r.Checkpoint; c != nil {
		p.Fit("replayed from the checkpoint %s", text.Quote(c.File))
	}
	if r.LeaderID >= 0 {
		p.Line("leader of the quorum: %d in epoch %d", r.LeaderID, r.LeaderEpoch)
	}
	if q := r.QuorumState; q != nil {
		p.Line("quorum-state: epoch %d, leader %s, voted for %s", q.LeaderEpoch, ui.NumberOrNone(q.LeaderID), ui.NumberOrNone(q.VotedID))
	}
	var features [][]string
	for _, name := range slices.Sorted(maps.Keys(r.Features)) {
		features = append(features, []string{name, text.Int(r.Features[name])})
	}
	p.Columns("features", []string{"feature", "level"}, features)
	var voters [][]string
	for _, v := range r.Voters {
		voters = append(voters, []string{text.Int(v.ID), v.DirectoryID.String(), endpointList(v.Endpoints)})
	}
	p.Columns("voters", []string{"voter", "directory", "endpoints"}, voters)
	var brokers [][]string
	for _, b := range r.SortedBrokers() {
		brokers = append(brokers, []string{text.Int(b.ID), text.Int(b.Epoch), brokerState(b), ui.CellOf(b.Rack), endpointList(b.Endpoints), text.Int(len(b.LogDirs))})
	}
	p.Columns("brokers", []string{"broker", "epoch", "state", "rack", "endpoints", "log dirs"}, brokers)
	var partitions [][]string
	for _, t := range r.SortedTopics() {
		for _, n := range slices.Sorted(maps.Keys(t.Partitions)) {
			part := t.Partitions[n]
			partitions = append(partitions, []string{t.Name, text.Int(n), ui.NumberOrNone(part.Leader), text.Int(part.LeaderEpoch),
				text.CommaList(part.Replicas), text.CommaList(part.ISR), text.CommaList(part.ELR), clusterPartitionNote(part)})
		}
	}
	p.Columns("partitions", []string{"topic", "partition", "leader", "leader epoch", "replicas", "isr", "elr", ""}, partitions)
	var configs [][]string
	for _, c := range r.SortedConfigs() {
		value := "<redacted>"
		if isSecret := c.Value == nil; !isSecret {
			value = *c.Value
		}
		configs = append(configs, []string{resourceText(c.Resource), c.Name, value})
	}
	p.Columns("configs", []string{"resource", "name", "value"}, configs)
	clusterAccessText(p, r)
}

// clusterAccessText prints quotas, users and ACLs.
func clusterAccessText(p *ui.Printer, r *cluster.Result) {
	var acls [][]string
	for _, a := range r.SortedACLs() {
		acls = append(acls, []string{a.Principal, a.Host, a.Perm, a.Op, a.ResourceType + " " + a.PatternType + " " + a.ResourceName})
	}
	p.Columns("access control entries", []string{"principal", "host", "permission", "operation", "resource"}, acls)
	var quotas [][]string
	for _, q := range r.SortedQuotas() {
		for _, key := range slices.Sorted(maps.Keys(q.Values)) {
			quotas = append(quotas, []string{entityText(q.Entity), key, strconv.FormatFloat(q.Values[key], 'f', -1, 64)})
		}
	}
	p.Columns("quotas", []string{"entity", "quota", "value"}, quotas)
	var users [][]string
	for _, k := range r.SortedScram() {
		users = append(users, []string{k.User, k.Mechanism, text.Int(r.Scram[k])})
	}
	p.Columns("SCRAM credentials", []string{"user", "mechanism", "iterations"}, users)
}

func brokerState(b *cluster.Broker) string {
	state := "active"
	if b.Fenced {
		state = "fenced"
	}
	if b.InControlledShutdown {
		state += ", shutting down"
	}
	return state
}

func clusterPartitionNote(p *cluster.Partition) string {
	var notes []string
	if p.Recovering {
		notes = append(notes, "leader recovering")
	}
	if len(p.Adding) > 0 {
		notes = append(notes, "adding "+text.CommaList(p.Adding))
	}
	if len(p.Removing) > 0 {
		notes = append(notes, "removing "+text.CommaList(p.Removing))
	}
	return strings.Join(notes, ", ")
}

func endpointList(list []cluster.Endpoint) string {
	var parts []string
	for _, e := range list {
		parts = append(parts, fmt.Sprintf("%s://%s:%d", e.Name, e.Host, e.Port))
	}
	return strings.Join(parts, " ")
}

func resourceText(r cluster.Resource) string {
	if r.Name == "" {
		return r.Type + " default"
	}
	return r.Type + " " + r.Name
}

func entityText(entity []cluster.QuotaEntity) string {
	var parts []string
	for _, e := range entity {
		name := "default"
		if e.Name != nil {
			name = *e.Name
		}
		parts = append(parts, e.Type+" "+name)
	}
	return strings.Join(parts, ", ")
}
