package dump

import "testing"

func TestOptionsThatImplyOthers(t *testing.T) {
	for _, c := range []struct {
		name                  string
		set                   func(*Options)
		printData, useSchemas bool
	}{
		{"none", func(*Options) {}, false, false},
		{"schemas", func(o *Options) { o.UseSchemas = true }, true, true},
		{"a path with schemas", func(o *Options) { o.Schemas = []string{"export.json"} }, true, true},
		{"undecodable records", func(o *Options) { o.OnlyUndecodable = true }, true, true},
		{"a table", func(o *Options) { o.Format = Table }, true, false},
		{"a format string", func(o *Options) { o.Format, o.Template = Formatted, new(Template) }, true, false},
		{"a range in text", func(o *Options) { o.FromOffset = 1 }, false, false},
		{"a range in JSON", func(o *Options) { o.Format, o.ToTime = JSON, 1 }, true, false},
		{"committed records in JSON", func(o *Options) { o.Format, o.Committed = JSON, true }, true, false},
		{"the structure in JSON", func(o *Options) { o.Format, o.Deep, o.Limit = JSON, true, 1 }, false, false},
		{"the last records", func(o *Options) { o.Tail = 1 }, true, false},
	} {
		o := DefaultOptions()
		c.set(&o)
		if o.AddImplied(); o.PrintData != c.printData || o.UseSchemas != c.useSchemas {
			t.Errorf("%s: PrintData is %v, and UseSchemas %v", c.name, o.PrintData, o.UseSchemas)
		}
	}
}

func TestWhichOptionsContradictEachOther(t *testing.T) {
	for settings, valid := range map[string]bool{
		"table from=1":       true,
		"table value=v":      false,
		"table grep=v":       false,
		"table header=h":     false,
		"table undecodable":  false,
		"table committed":    false,
		"tail=1 max-bytes=0": false,
	} {
		if err := optionsOf(t, settings).Validate(); (err == nil) != valid {
			t.Errorf("%s: Validate returns %v", settings, err)
		}
	}
}

func TestADecoderOrASearchPrintsKeysAndValues(t *testing.T) {
	for _, settings := range []string{"decode=__consumer_offsets", "key=k"} {
		o := optionsOf(t, settings)
		if o.AddImplied(); !o.PrintData {
			t.Errorf("%s doesn't imply PrintData", settings)
		}
	}
}

func TestWhenAnEmptyOutputIsExplained(t *testing.T) {
	for _, c := range []struct {
		name string
		set  func(*Options)
		want bool
	}{
		{"no filter", func(*Options) {}, false},
		{"a table", func(o *Options) { o.Format = Table }, true},
		{"a range in which no file lies", func(o *Options) { o.FromOffset = 100 }, true},
	} {
		r := run{Options: optionsOf(t, "")}
		c.set(r.Options)
		if got := r.explainsEmptyOutput(); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestWhichDumpsDecodeInternalTopicsByDefault(t *testing.T) {
	for _, c := range []struct {
		format   Format
		settings string
		want     bool
	}{
		{JSON, "", true},
		{JSON, "class=bytes", true},
		{Table, "", true},
		{Table, "key-class=bytes", false},
		{Text, "data tail=1", false},
		{Text, "grep=a", true},
		{Text, "grep=a class=bytes", false},
		{Envelope, "grep=a", false},
		{Formatted, "grep=a", false},
	} {
		o := optionsOf(t, c.settings)
		o.Format = c.format
		if got := o.DecodesByDefault(); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
