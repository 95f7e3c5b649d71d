using System.Text;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Workloads;

public sealed class WorkloadSpecTests
{
    private const string Minimal = "recordcount=100\n";

    public static TheoryData<string> ShippedNames => [.. WorkloadFile.ShippedNames];

    [Theory]
    [MemberData(nameof(ShippedNames))]
    public void A_shipped_workload_parses_without_a_warning(string name)
    {
        var result = WorkloadSpec.Parse(WorkloadFile.Shipped(name)!, []);
        Assert.Empty(result.Errors);
        Assert.Empty(result.Warnings);
        Assert.Equal("workload" + name, result.Spec!.Name);
        Assert.Equal(1000, result.Spec.MaxValueBytes);
        Assert.True(result.Spec.WriteAllFields);
    }

    [Fact]
    public void The_shipped_mixes_are_those_of_YCSB()
    {
        Assert.Equal((0.5, 0.5, 0, 0, 0), Mix("a"));
        Assert.Equal((0.95, 0.05, 0, 0, 0), Mix("b"));
        Assert.Equal((1, 0, 0, 0, 0), Mix("c"));
        Assert.Equal((0.95, 0, 0.05, 0, 0), Mix("d"));
        Assert.Equal((0, 0, 0.05, 0.95, 0), Mix("e"));
        Assert.Equal((0.5, 0, 0, 0, 0.5), Mix("f"));
        Assert.Equal(RequestDistribution.Latest, Shipped("d").RequestDistribution);
        Assert.Equal((1, 100), (Shipped("e").ScanLength.Min, Shipped("e").ScanLength.Max));
    }

    [Fact]
    public void A_shipped_workload_has_its_long_name_too_and_other_names_have_none()
    {
        Assert.Equal(WorkloadFile.Shipped("b"), WorkloadFile.Shipped("WorkloadB"));
        Assert.Null(WorkloadFile.Shipped("g"));
        Assert.Null(WorkloadFile.Shipped("workload"));
    }

    [Fact]
    public void Every_distribution_is_the_one_that_its_word_names()
    {
        Assert.All(Enum.GetValues<RequestDistribution>(), law =>
        {
            var word = law == RequestDistribution.ZipfExact ? "zipf-exact" : law.ToString().ToLowerInvariant();
            Assert.Equal(law, Good(Minimal + $"requestdistribution={word}\n").RequestDistribution);
        });
        LengthDistribution[] laws =
            [LengthDistribution.Constant, LengthDistribution.Uniform, LengthDistribution.Zipfian];
        Assert.All(laws, law =>
        {
            var word = law.ToString().ToLowerInvariant();
            Assert.Equal(law, Good(Minimal + $"fieldlengthdistribution={word}\n").Length.Distribution);
            Assert.Equal(law,
                Good(Minimal + $"valuesize=100\nvaluesizedistribution={word}\n").Length.Distribution);
        });
    }

    [Fact]
    public void The_defaults_are_those_of_YCSB()
    {
        var spec = Good(Minimal);
        Assert.Equal((0.95, 0.05, 0, 0, 0),
            (spec.Weights[0], spec.Weights[1], spec.Weights[2], spec.Weights[3],
                spec.Weights[4]));
        Assert.Equal(RequestDistribution.Uniform, spec.RequestDistribution);
        Assert.Equal((10, 100L), (spec.FieldCount, spec.Length.Max));
        Assert.Equal((0L, 100L), (spec.InsertStart, spec.InsertCount));
        Assert.Equal((1L, 1000L), (spec.ScanLength.Min, spec.ScanLength.Max));
        Assert.False(spec.OrderedKeys);
        Assert.False(spec.WriteAllFields);
        Assert.Equal(1, spec.ZeroPadding);
    }

    [Fact]
    public void Comments_continuations_separators_and_escapes_read_as_in_Java()
    {
        var spec = Good(
            "# comment\n! another\r\n\n  recordcount \\\n    = 1\\\n  23\nfieldcount: "
                + "3\nzero\\u0070adding 7\n");
        Assert.Equal(123, spec.RecordCount);
        Assert.Equal(3, spec.FieldCount);
        Assert.Equal(7, spec.ZeroPadding);
    }

    [Fact]
    public void The_last_override_wins_over_the_file_and_over_earlier_ones()
    {
        var spec = Good(Minimal, "recordcount=7", "recordcount=8");
        Assert.Equal(8, spec.RecordCount);
        Assert.Contains(new KeyValuePair<string, string>("recordcount", "8"), spec.Properties);
    }

    [Fact]
    public void A_property_given_twice_in_a_file_is_a_warning()
    {
        var result = Parse("recordcount=1\nrecordcount=2\n");
        Assert.Equal(2, result.Spec!.RecordCount);
        Wording.Hold(result.Warnings);
    }

    [Theory]
    [InlineData("recordcoumt=5")]
    [InlineData("ReadProportion=1")]
    [InlineData("readportion=1")]
    [InlineData("record-count=5")]
    [InlineData("recordcount")]
    [InlineData("recordcount=ten")]
    [InlineData("recordcount=0")]
    [InlineData("recordcount=1,000")]
    [InlineData("readproportion=-0.5")]
    [InlineData("readproportion=NaN")]
    [InlineData("readproportion=0,5")]
    [InlineData("readallfields=yes")]
    [InlineData("requestdistribution=zipf")]
    [InlineData("insertorder=sorted")]
    [InlineData("insertcount=101")]
    [InlineData("minscanlength=2000")]
    [InlineData("workload=site.ycsb.workloads.TimeSeriesWorkload")]
    [InlineData("valuesize=31")]
    [InlineData("minvaluesize=40")]
    [InlineData("fieldlength=16777216")]
    [InlineData("=5")]
    [InlineData("a\\u12=5")]
    public void A_bad_line_gives_one_error_that_says_where_what_and_what_to_do(string line)
    {
        var result = Parse(Minimal + line + "\n");
        Assert.Null(result.Spec);
        Wording.Hold(result.Errors);
    }

    [Fact]
    public void A_missing_record_count_is_an_error() =>
        Wording.Hold(Parse("").Errors);

    [Fact]
    public void Proportions_that_are_all_zero_are_an_error()
    {
        var result = Parse(Minimal + "readproportion=0\nupdateproportion=0\n");
        Wording.Hold(result.Errors);
    }

    [Fact]
    public void Parts_of_a_whole_may_be_written_with_a_percent_sign()
    {
        var result = Parse(Minimal + "readproportion=90%\nupdateproportion=10 %\nexponential.frac=50%\n"
            + "requestdistribution=exponential\nexponential.percentile=90%\n");
        var spec = result.Spec!;
        Assert.Equal((0.9, 0.1, 0.5, 90.0), (spec.Weights[0], spec.Weights[1],
            spec.ExponentialFraction, spec.ExponentialPercentile));
        Assert.Empty(result.Warnings);
        Wording.Hold(Parse(Minimal + "recordcount=5%\n").Errors);
    }

    [Fact]
    public void A_percentile_below_1_is_what_it_is_in_YCSB_and_a_warning()
    {
        var result = Parse(Minimal + "requestdistribution=exponential\nexponential.percentile=0.95\n");
        Assert.Equal(0.95, result.Spec!.ExponentialPercentile);
        Assert.StartsWith("w:3: exponential.percentile is a percentage", Assert.Single(result.Warnings),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Proportions_that_do_not_add_up_are_weights_and_a_warning()
    {
        var result = Parse(Minimal + "readproportion=1\n");
        Wording.Hold(result.Warnings);
        Assert.NotNull(result.Spec);
    }

    [Theory]
    [InlineData("threadcount=8")]
    [InlineData("measurement.interval=both")]
    [InlineData("table=other")]
    [InlineData("justaword")]
    [InlineData("readallfields=false")]
    [InlineData("hotspotdatafraction=0.3")]
    [InlineData("maxscanlength=100")]
    [InlineData("minfieldlength=7")]
    [InlineData("valuesize=500\nfieldlength=7")]
    public void A_property_that_does_nothing_here_is_a_warning(string line)
    {
        var result = Parse(Minimal + line + "\n");
        Wording.Hold(result.Warnings);
        Assert.NotNull(result.Spec);
    }

    [Fact]
    public void One_warning_names_all_properties_without_effect()
    {
        var result = Parse(
            Minimal + "hosts=127.0.0.1\nport=9042\ndb.url=jdbc:x\nstatus=true\nlabel=night\ntarget=500\n"
            + "maxscanrate=0\ncassandra.readconsistencylevel=ONE\nbatchsize=1\nhosts=other\n",
            "mongodb.url=mongodb://h/d?w=1");
        Wording.Hold(result.Warnings);
        Assert.NotNull(result.Spec);
    }

    [Fact]
    public void Properties_that_only_repeat_a_default_are_no_warning()
    {
        // As in YCSB's workload_template, which lists every property with its default.
        var result = Parse(Minimal + "fieldlength=100\nreadallfields=true\nmaxscanlength=1000\n"
            + "hotspotdatafraction=0.2\nhotspotopnfraction=0.8\nscanlengthdistribution=uniform\n");
        Assert.Empty(result.Warnings);
    }

    [Theory]
    [InlineData("core")]
    [InlineData("CoreWorkload")]
    [InlineData("com.yahoo.ycsb.workloads.CoreWorkload")]
    public void The_core_workload_has_the_names_that_YCSB_and_its_relatives_give_it(string name) =>
        Assert.Empty(Parse(Minimal + $"workload={name}\n").Warnings.Concat(Parse(
            Minimal + $"workload={name}\n").Errors));

    [Theory]
    [InlineData("insertcount=60")]
    [InlineData("insertstart=40")]
    [InlineData("insertcount=50\ninsertstart=40")]
    public void Records_that_will_never_exist_are_named(string lines) =>
        Wording.Hold(Assert.Single(Parse(Minimal + lines + "\n").Warnings));

    [Fact]
    public void The_end_of_the_run_and_the_retries_are_read()
    {
        var spec = Good(Minimal, "operationcount=7", "maxexecutiontime=60",
            "core_workload_insertion_retry_limit=4", "core_workload_insertion_retry_interval=0.5");
        Assert.Equal((7L, 60L, 4, 0.5), (spec.OperationCount, spec.MaxExecutionSeconds, spec.InsertRetryLimit,
            spec.InsertRetrySeconds));
        Assert.Equal((null, null), (Good(Minimal).InsertRetryLimit, Good(Minimal).InsertRetrySeconds));
    }

    [Theory]
    [InlineData("-1", 0)]
    [InlineData("2592000", 2_592_000)]
    [InlineData("9999999", 2_592_000)]
    public void A_time_that_means_for_ever_is_no_mistake_and_30_days_are_the_most(string seconds, long read) =>
        Assert.Equal(read, Good(Minimal, "maxexecutiontime=" + seconds).MaxExecutionSeconds);

    [Fact]
    public void A_file_reads_the_same_however_it_was_saved()
    {
        const string text = "# für Köln\nrecordcount=123\n";
        byte[][] saved =
        [
            Encoding.UTF8.GetBytes(text), Encoding.Latin1.GetBytes(text), Encoding.Unicode.GetBytes(text),
            Encoding.BigEndianUnicode.GetBytes(text),
            .. new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32 }
                .Select(e => (byte[])[.. e.GetPreamble(), .. e.GetBytes(text)]),
        ];
        Assert.All(saved, bytes => Assert.Equal(text, SavedText.Decode(bytes)));
        Assert.Equal("# 5–6 €", SavedText.Decode([.. "# 5"u8, 0x96, .. "6 "u8, 0x80]));
    }

    [Theory]
    [InlineData("recordcount")]
    [InlineData("=3")]
    [InlineData("readproporton=1")]
    public void A_bad_override_is_named_as_typed(string text) =>
        Wording.Hold(Parse(Minimal, text).Errors);

    [Fact]
    public void Every_error_is_reported_at_once()
    {
        var result = Parse("recordcount=x\nfieldcuont=1\nreadproportion=-1\n");
        Assert.Equal(3, result.Errors.Count);
    }

    [Fact]
    public void The_real_cause_comes_first_and_its_consequences_do_not_come()
    {
        Assert.StartsWith("w:2: workload=my.Load is not supported",
            Parse("fieldcuont=1\nworkload=my.Load\nrecordcount=1\n").Errors[0], StringComparison.Ordinal);
        Wording.Hold(Parse("recordcuont=5\n").Errors);
        Wording.Hold(Parse("recordcount;1000\n").Errors);
    }

    [Fact]
    public void A_value_size_replaces_the_fields()
    {
        var spec = Good(Minimal, "valuesize=1024");
        Assert.True(spec.LengthIsOfRecord);
        Assert.Equal(1024, spec.MaxValueBytes);
    }

    [Fact]
    public void A_histogram_file_is_read_through_the_host()
    {
        const string text = "BlockSize\t10\n0\t0\n1\t3\n2\t1\n3\t0\n";
        var file = new WorkloadFile(
            "w", Minimal + "fieldlengthdistribution=histogram\nfieldlengthhistogram=h.txt\n");
        var spec = WorkloadSpec.Parse(file, [], name => name == "h.txt" ? text : null).Spec!;
        // Of YCSB's four draws, 0 to 3, the first goes to the empty first bucket: 0 is not more than 0.
        Assert.Equal((10L, 20L, 10L), (spec.Length.Min, spec.Length.Max, spec.Length.BlockSize));
        Assert.Equal([1, 3, 0], spec.Length.Weights!);
        Wording.Hold(WorkloadSpec.Parse(file, [], _ => null).Errors);
    }

    [Theory]
    [InlineData("\n# of last week\nblocksize\t10\n\n0\t0\n1\t3\n2\t1\n3\t0\n")]
    [InlineData("BlockSize;10\r\n0;0\r\n1;3\r\n2;1\r\n3;0\r\n;\r\n")]
    [InlineData("BlockSize,10\r0,0\r1,3\r2,1\r3,0\r")]
    public void A_histogram_means_the_same_however_it_was_saved(string text)
    {
        var file = new WorkloadFile(
            "w", Minimal + "fieldlengthdistribution=histogram\nfieldlengthhistogram=h\n");
        var result = WorkloadSpec.Parse(file, [], _ => text);
        Assert.Empty(result.Errors);
        Assert.Equal(10, result.Spec!.Length.BlockSize);
        Assert.Equal([1, 3, 0], result.Spec.Length.Weights!);
    }

    [Fact]
    public void The_last_bucket_of_a_histogram_gives_the_size_before_it_as_in_YCSB()
    {
        var file = new WorkloadFile(
            "w", Minimal + "fieldlengthdistribution=histogram\nfieldlengthhistogram=h\n");
        var result = WorkloadSpec.Parse(file, [], _ => "BlockSize\t100\n0\t0\n1\t1000\n");
        Assert.Equal((100L, 100L), (result.Spec!.Length.Min, result.Spec.Length.Max));
        Wording.Hold(Assert.Single(result.Warnings));
    }

    [Theory]
    [InlineData("")]
    [InlineData("BlockSize\t10\n0\tx\n")]
    [InlineData("BlockSize\t10\n1\t5\n")]
    [InlineData("BlockSize\t10\n0\t0\n")]
    public void A_bad_histogram_file_gives_one_error(string text)
    {
        var file = new WorkloadFile(
            "w", Minimal + "fieldlengthdistribution=histogram\nfieldlengthhistogram=h\n");
        Wording.Hold(WorkloadSpec.Parse(file, [], _ => text).Errors);
    }

    private static (double, double, double, double, double) Mix(string name)
    {
        var spec = Shipped(name);
        return (spec.Weights[0], spec.Weights[1], spec.Weights[2], spec.Weights[3],
            spec.Weights[4]);
    }

    private static WorkloadSpec Shipped(string name) =>
        WorkloadSpec.Parse(WorkloadFile.Shipped(name)!, []).Spec!;

    private static WorkloadParseResult Parse(string text, params string[] overrides) =>
        WorkloadSpec.Parse(new WorkloadFile("w", text), overrides);

    private static WorkloadSpec Good(string text, params string[] overrides)
    {
        var result = Parse(text, overrides);
        Assert.Empty(result.Errors);
        return result.Spec!;
    }
}
