// Package status diagnoses the log dirs of one or more brokers: is the data safe, and what
// happens if the broker starts? What to do about it is for package repair.
//
// It weighs what a sanity.Survey finds: the findings about the files, the plan of package
// startup for what a start loses, and the account of package evidence for what is lost
// already.
//
//	report, err := status.Read(ctx, store, options)
//	report.Start, report.Problems, report.Forecast(ctx) …
//
// Data that was not read is never reported as intact, and doubt is never a yes.
package status
