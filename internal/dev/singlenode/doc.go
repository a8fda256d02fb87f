// Package singlenode tests the advice for a single KRaft node after accidents in its three internal logs:
// __consumer_offsets, __transaction_state and the metadata log. No other replica can make up for a loss there.
//
// The tests damage the log dirs in testdata/incidents/internal.tar.zst, and run the commands that kafsck status suggests, as a
// user without a backup would. The undamaged logs show how each transaction has really ended.
//
// Other tests simulate a broker with its producers, because no capture has topics that were created again, older clients, fencing,
// or record times that are out of order.
package singlenode
