package finding

// This file has what a finding shows by itself about whether a broker starts. Package facts adds what only the simulated
// startup of its partition shows.

// startupEffect says whether a finding in a log dir's own files prevents the broker from starting. Every
// code's Explanation has one. For files in a partition, package startup predicts the effect
// instead.
type startupEffect uint8

const (
	_ startupEffect = iota
	brokerStarts
	brokerStops
	brokerAlwaysStops // at such an error, also if it is in a partition
)

// StopsStartup reports whether the finding shows that startup fails, wherever its file is.
func (f *Finding) StopsStartup() bool {
	row := f.Code.row()
	failsCheckAtStartup := row.area == AreaStart && row.ifOutsidePartition == brokerStops
	isFatal := row.ifOutsidePartition == brokerAlwaysStops || failsCheckAtStartup || f.Internal.BrokerRefusesFile
	return f.Does(StartupFails) || f.Severity == Error && isFatal
}

// StopsStartupInLogDir is StopsStartup for a problem that is known to be in a log dir itself, outside the partitions. The only
// batches there are those of bootstrap.checkpoint.
func (f *Finding) StopsStartupInLogDir() bool {
	inLogDir := f.Code.row().ifOutsidePartition
	return inLogDir == brokerStops || inLogDir == brokerAlwaysStops || f.StopsStartup()
}
