package cmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/inspect/transactions"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/transactionsview"
)

func newTransactionsCommand(global *globalOptions) *cobra.Command {
	var view transactionsview.Options
	var coordinator bool
	var at typed.Moment
	return command{
		use:        "transactions [flags] PATH...",
		short:      "Show open transactions, and which one blocks consumers",
		suggestFor: []string{"txn", "txns", "tx", "producers"},
		long: `Replay the transactions of a partition, and show which ones are open, committed or
aborted. Consumers with read_committed stop at the last stable offset: kafsck shows
that offset, and the command that ends the transaction that blocks it. It also
compares aborted transactions with the .txnindex files, and open ones with the
newest producer snapshot.

PATH is a partition directory, one .log, or a log dir. Text lists the oldest open
transactions, and only counts the partitions without one. JSON has everything.

--coordinator replays the logs of __transaction_state instead. It shows each
transactional id with its state, producer id and epoch, the partitions of its
transaction, and how long a running transaction has been open.`,
		examples: `
  kafsck transactions /var/lib/kafka/payments-4
  kafsck transactions --all payments-4
  kafsck transactions -f json payments-4 | jq 'select(.state == "open")'
  kafsck transactions --coordinator /var/lib/kafka/data
  kafsck transactions --coordinator --at 900 -f json __transaction_state-7`,
		onlyPrints: true, // it has no other effect, so it may stop once nobody reads its output
		// extensions is for shell completion, and total for the progress bar.
		paths: pathRules{archives: true, extensions: logExtensions}, shared: withSelection | withSettings | withPolicy, total: logBytes,
		needs: func() assess.Needs {
			if coordinator {
				return replays(topics.TransactionState)()
			}
			return checksAll()
		},
		flags: func(f *flagSet) {
			f.bool(&view.Producers, "producers", "also print the sequence state of each producer")
			f.bool(&view.All, "all", "in text: list every transaction, also committed and aborted ones")
			f.bool(&coordinator, "coordinator", "show the coordinators' state from __transaction_state instead")
			f.moment(&at, "at", "with --coordinator: show the state at this `MOMENT`, after an offset or at a time")
		},
		check: func(r *request) error {
			if r.changed("at") && !coordinator {
				return errors.New("--at needs --coordinator")
			}
			return nil
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			if !coordinator {
				// Committed and aborted transactions are only listed with --all or in JSON.
				transactionsview.Transactions(ctx, p, s, transactions.Read(ctx, s, view.All || p.JSON()), view)
				return nil
			}
			result, err := txnstate.Load(ctx, s.Targets(), at, topiclog.Assessed(assess.In(s), p.Finding))
			p.ReportIfError(err)
			if ctx.Err() == nil && result != nil {
				transactionsview.Coordinator(p, result)
			}
			return nil
		},
	}.build(global)
}
