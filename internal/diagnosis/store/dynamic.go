package store

import (
	"slices"
	"strconv"
	"strings"
)

// This file decides whether a broker really uses the dynamic settings in the metadata log.

// dynamic reports whether a layer holds settings of brokers from the metadata log.
func (l layer) dynamic() bool { return l.source == FromBroker || l.source == FromCluster }

// keys returns the keys under which a layer can have a topic's setting. topicKey is the setting's name in a topic's
// config, and synonyms are its names in a broker's config. In a dynamic layer, brokers ignore all but the first
// synonym: log.retention.ms counts, log.retention.hours doesn't (DynamicLogConfig.ReconfigurableConfigs).
func (l layer) keys(topicKey string, synonyms []string) []string {
	switch {
	case l.dynamic():
		return synonyms[:min(1, len(synonyms))]
	case l.usesBrokerKeys: // such as log.retention.ms for retention.ms
		return synonyms
	}
	return []string{topicKey}
}

// mayBeRefused reports whether a broker may run without its dynamic settings. Controllers
// store them unchecked. The broker validates them all together, and applies none if one is
// wrong (DynamicBrokerConfig.processReconfiguration). kafsck then treats the dynamic values as guesses, and never
// bases a deletion on them.
func (l layers) mayBeRefused() bool {
	for _, layer := range l {
		for key, value := range layer.values {
			if layer.dynamic() && l.mayRefuse(key, value) {
				return true
			}
		}
	}
	return false
}

// threadPools are the default sizes of the pools that a dynamic setting may at most double
// or halve (DynamicThreadPool.validateReconfiguration).
var threadPools = map[string]int64{
	"background.threads":                10,
	"log.cleaner.threads":               1,
	"num.io.threads":                    8,
	"num.network.threads":               3,
	"num.recovery.threads.per.data.dir": 1, // 2 since Kafka 4.0
	"num.replica.fetchers":              1,
}

// mayRefuse reports whether one dynamic setting may fail a broker's validation.
func (l layers) mayRefuse(key, value string) bool {
	n, isNumber := number(value)
	if size, isPool := threadPools[key]; isPool {
		if static, ok := number(l[len(l)-1].values[key]); ok { // the last layer is server.properties
			size = static
		}
		return n < max(1, size/2) || n > 2*size
	}
	switch key {
	case "log.retention.ms":
		return !isNumber || n == 0 || l.keepsMoreLocally("log.local.retention.ms", n)
	case "log.retention.bytes":
		return !isNumber || l.keepsMoreLocally("log.local.retention.bytes", n)
	case "log.local.retention.ms", "log.local.retention.bytes":
		// The broker refuses a local retention above the total one. If the total is a dynamic setting too, the
		// cases above compare the two. Otherwise it may be in any layer under any synonym, so any local retention
		// but the default counts as a possible refusal.
		total := strings.Replace(key, ".local", "", 1)
		hasTotal := func(o layer) bool { return o.dynamic() && o.values[total] != "" }
		return n != asTotal && !slices.ContainsFunc(l, hasTotal)
	}
	return false
}

// asTotal is the default of log.local.retention.ms and .bytes, and means "the same as the total
// retention".
const asTotal = -2

// keepsMoreLocally reports whether any layer has a local retention above the total retention.
// Brokers refuse this even without tiered storage (DynamicLogConfig.validateReconfiguration).
func (l layers) keepsMoreLocally(key string, total int64) bool {
	return total != -1 && slices.ContainsFunc(l, func(o layer) bool {
		text, has := o.values[key]
		local, ok := number(text)
		refused := !ok || local == -1 || local > total // −1 is no limit
		return has && refused
	})
}

func number(text string) (int64, bool) {
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return n, err == nil
}
