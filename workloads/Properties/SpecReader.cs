using System.Globalization;
using Testbed.Operations;
using Testbed.Workloads.Distributions;

namespace Testbed.Workloads.Properties;

/// <summary>Builds a <see cref="WorkloadSpec"/> from a file and overrides, or reports one line per error.</summary>
internal sealed class SpecReader(
    WorkloadFile file, IReadOnlyList<string> overrides, Func<string, string?>? readText,
    IReadOnlyList<WorkloadClass> classes)
{
    private const long MaxRecords = 10_000_000_000;
    private const long MaxScanKeys = 10_000;
    private const long MaxSeconds = 30 * 24 * 3600;
    private const string RetryLimit = "core_workload_insertion_retry_limit";
    private const string RetryInterval = "core_workload_insertion_retry_interval";
    private const string ZipfExponent = "zipfianconstant";
    private const string FromZero = "from 0 to 1e9";
    private const string Fraction = "from 0 to 1";
    private static readonly string[] Orders = ["hashed", "ordered"];
    private static readonly string[] Requests =
        ["uniform", "zipfian", "latest", "hotspot", "exponential", "sequential", "zipf-exact"];

    private static readonly string[] FieldLengths = ["constant", "uniform", "zipfian", "histogram"];
    private static readonly string[] OtherLengths = ["constant", "uniform", "zipfian"];
    private static readonly string[] ScanLengths = ["uniform", "zipfian"];
    private readonly PropertyBag _bag = new(file.Name);
    private readonly HashSet<string> _misspelt = [];

    public WorkloadParseResult Read()
    {
        Collect(PropertyFile.Read(file, _bag.Errors), warnOfRepeats: true);
        Collect(PropertyFile.ReadOverrides(overrides, _bag.Errors), warnOfRepeats: false);
        var spec = ReadSpec(ReadClass());
        _bag.WarnOfWhatHasNoEffect();
        return _bag.Errors.Count == 0
            ? new WorkloadParseResult(spec, [], _bag.Warnings)
            : new WorkloadParseResult(null, _bag.Errors, _bag.Warnings);
    }

    private void Collect(List<PropertyLine> lines, bool warnOfRepeats)
    {
        foreach (var line in lines)
        {
            if (PropertyNames.IsEffective(line.Name))
            {
                if (warnOfRepeats && _bag.Has(line.Name))
                {
                    _bag.Warnings.Add($"{line.Where}: {line.Name} is set more than once; the last value is used");
                }

                _bag.Set(line);
            }
            else if (PropertyNames.Meant(line.Name) is { } meant)
            {
                _misspelt.Add(meant);
                _bag.Errors.Add($"{line.Where}: unknown property '{line.Name}'; did you mean '{meant}'?");
            }
            else if (!file.UsedElsewhere.Contains(line.Name))
            {
                // Not an error: YCSB passes all properties to its database binding, which may define any name.
                _bag.HasNoEffect(line.Name, PropertyNames.OptionFor(line.Name));
            }
        }
    }

    /// <summary>Returns the workload class, or null for YCSB's CoreWorkload.</summary>
    private WorkloadClass? ReadClass()
    {
        const string core = "CoreWorkload";
        var name = _bag.Plain("workload", "site.ycsb.workloads.CoreWorkload");
        var known = classes.FirstOrDefault(each => each.Name == name);
        if (known is null && name is not (core or "core") && !name.EndsWith("." + core, StringComparison.Ordinal))
        {
            // Report this first, because the wrong class may be the cause of the other errors.
            _bag.Errors.Insert(0, $"{_bag.Where("workload")}: workload={name} is not supported; "
                + "remove the line to use YCSB's CoreWorkload");
        }

        if (known is null)
        {
            // CoreWorkload has several names.
            _bag.Ignore("workload");
        }

        return known;
    }

    private WorkloadSpec ReadSpec(WorkloadClass? known)
    {
        var records = _bag.Number("recordcount", 1, 1, MaxRecords);
        if (!_bag.Has("recordcount") && !_misspelt.Contains("recordcount"))
        {
            _bag.Error("recordcount", "recordcount is required; add 'recordcount=N' to the file or pass '-p recordcount=N'");
        }

        var start = _bag.Number("insertstart", 0, 0, MaxRecords);
        var count = _bag.Number("insertcount", Math.Max(records - start, 0), 0, MaxRecords);
        if (count == 0 && _bag.Errors.Count == 0)
        {
            _bag.Error(
                "insertcount", "there are no records to load; insertcount must be at least 1, and insertstart must be "
                + "smaller than recordcount");
        }
        else if (start + count > records && _bag.Errors.Count == 0)
        {
            _bag.Error("insertcount",
                $"insertstart + insertcount ({Text(start + count)}) exceeds recordcount "
                + $"({Text(records)}); increase recordcount");
        }

        var (length, ofRecord, fields) = ReadLength();
        var operations = _bag.Number("operationcount", 0, 0, long.MaxValue / 4);
        var request = (RequestDistribution)_bag.Word("requestdistribution", 0, Requests);
        var retries = (int)_bag.Number(RetryLimit, 0, 0, 1000);
        var retryInterval = _bag.Real(RetryInterval, 3, 0, 3600, "from 0 to 3600");
        var hasLists = known?.Types.Contains(OperationType.Append) == true;
        var spec = new WorkloadSpec
        {
            Name = file.Name,
            Class = known?.Name,
            FillsMisses = known is { FillsMisses: true },
            RecordCount = records,
            OperationCount = operations,
            InsertStart = start,
            InsertCount = count,
            OrderedKeys = _bag.Word("insertorder", 0, Orders) == 1,
            ZeroPadding = (int)_bag.Number("zeropadding", 1, 0, KeyFormat.MaxZeroPadding),
            FieldCount = fields,
            Length = length,
            LengthIsOfRecord = ofRecord,
            WriteAllFields = _bag.Flag("writeallfields", false),
            Weights = [.. Enum.GetValues<OperationType>().Select(type => Proportion(type, known))],
            MaxTransactionSteps = OfLists("maxtransactionlength", 4, 100),
            MaxAppendsPerList = OfLists("maxlistlength", 8, 1000),
            RequestDistribution = request,
            ZipfExponent = _bag.Has(ZipfExponent) ? _bag.Real(ZipfExponent, Zeta.Theta, 0, 5, "from 0 to 5") : Zeta.Theta,
            HotspotDataFraction = _bag.Real("hotspotdatafraction", 0.2, 0, 1, Fraction, ofHundred: 1),
            HotspotOperationFraction = _bag.Real("hotspotopnfraction", 0.8, 0, 1, Fraction, ofHundred: 1),
            ExponentialPercentile = _bag.Real(
                "exponential.percentile", 95, 0.001, 99.999, "from 0.001 to 99.999", ofHundred: 100),
            ExponentialFraction = _bag.Real(
                "exponential.frac", 0.8571428571, 1e-9, 1, "greater than 0 and at most 1", ofHundred: 1),
            ScanLength = ReadScanLength(),
            MaxExecutionSeconds = ReadMaxExecutionTime(),
            InsertRetryLimit = _bag.Has(RetryLimit) ? retries : null,
            InsertRetrySeconds = _bag.Has(RetryLimit) || _bag.Has(RetryInterval) ? retryInterval : null,
            Properties = [],
        };
        ReadFlagsWithoutEffect(length);
        SpecAdvice.Give(spec, _bag);
        return spec with { Properties = _bag.Resolved, EffectiveProperties = _bag.Effective };

        int OfLists(string name, int fallback, int max)
        {
            if (!hasLists && _bag.Has(name))
            {
                _bag.Error(name, $"workload '{file.Name}' does not use transactions; remove {name}");
            }

            return hasLists ? (int)_bag.Number(name, fallback, 1, max) : 0;
        }
    }

    private double Proportion(OperationType type, WorkloadClass? known)
    {
        var name = OperationNames.Of(type).Replace("-", "", StringComparison.Ordinal) + "proportion";
        var fallback = (known, type) switch
        {
            (null, OperationType.Read) => 0.95,
            (null, OperationType.Update) => 0.05,
            _ => 0,
        };

        // Proportions that YCSB does not define are recorded in the manifest only if they are set, so that runs stay
        // comparable with those from earlier releases.
        var isOfYcsb = type is not (OperationType.CompareAndSet or OperationType.Append);
        var weight = isOfYcsb || _bag.Has(name) ? _bag.Real(name, fallback, 0, 1e9, FromZero, ofHundred: 1) : 0;
        if (weight > 0 && !(known?.Types.Contains(type) ?? isOfYcsb))
        {
            _bag.Error(name, $"workload '{file.Name}' does not support {OperationNames.Of(type)} operations; remove {name}");
        }

        return weight;
    }

    /// <summary>
    /// Reads the time limit. YCSB accepts any int: values below 1 mean no limit, and huge values are used to mean
    /// "forever", so they are clamped.
    /// </summary>
    private long ReadMaxExecutionTime() => _bag.Has("maxexecutiontime")
        ? Math.Clamp(_bag.Number("maxexecutiontime", 0, int.MinValue, int.MaxValue), 0, MaxSeconds) : 0;

    private (LengthSpec Length, bool OfRecord, int Fields) ReadLength()
    {
        var fields = (int)_bag.Number("fieldcount", 10, 1, 1_000_000);
        var fieldLength = _bag.Number("fieldlength", 100, 1, WorkloadSpec.MaxRecordBytes);
        var least = _bag.Number("minfieldlength", 1, 1, WorkloadSpec.MaxRecordBytes);
        var law = (LengthDistribution)_bag.Word("fieldlengthdistribution", 0, FieldLengths);
        var histogram = _bag.Plain("fieldlengthhistogram", "hist.txt");
        if (_bag.Has("valuesize"))
        {
            return (ReadValueSize(), true, fields);
        }

        foreach (var name in new[] { "valuesizedistribution", "minvaluesize" })
        {
            if (_bag.Has(name))
            {
                _bag.Error(name, $"{name} requires valuesize; add 'valuesize=BYTES'");
            }
        }

        var length = law switch
        {
            LengthDistribution.Histogram => ReadHistogram(histogram),
            LengthDistribution.Constant => new LengthSpec(law, fieldLength, fieldLength),
            _ => new LengthSpec(law, least, fieldLength),
        };
        if (length.Min > length.Max)
        {
            _bag.Error("minfieldlength",
                $"minfieldlength ({Text(least)}) must not exceed fieldlength ({Text(fieldLength)})");
        }

        if (length.Max * fields > WorkloadSpec.MaxRecordBytes)
        {
            _bag.Error(
                "fieldlength", $"fieldcount x fieldlength = {Text(length.Max * fields)} bytes exceeds the "
                + $"maximum record size ({Text(WorkloadSpec.MaxRecordBytes)} bytes); reduce fieldcount or fieldlength");
        }
        else if (length.Min * fields < RecordValue.HeaderBytes)
        {
            _bag.Warn("fieldlength",
                $"records shorter than {Text(RecordValue.HeaderBytes)} bytes are padded to that size "
                + "to fit the header used for verification");
        }

        return (length, false, fields);
    }

    private LengthSpec ReadValueSize()
    {
        const long least = RecordValue.HeaderBytes;
        var max = _bag.Number("valuesize", 1024, least, WorkloadSpec.MaxRecordBytes);
        var min = _bag.Number("minvaluesize", least, least, WorkloadSpec.MaxRecordBytes);
        var law = (LengthDistribution)_bag.Word("valuesizedistribution", 0, OtherLengths);
        if (law != LengthDistribution.Constant && min > max)
        {
            _bag.Error("minvaluesize",
                $"minvaluesize ({Text(min)}) must not exceed valuesize ({Text(max)})");
        }

        return new LengthSpec(law, law == LengthDistribution.Constant ? max : min, max);
    }

    private LengthSpec ReadHistogram(string name)
    {
        var nothing = new LengthSpec(LengthDistribution.Constant, 1, 1);
        if (readText?.Invoke(name) is not { } text)
        {
            _bag.Error(
                "fieldlengthhistogram", $"cannot read the histogram file {name}; specify an existing file with "
                + "fieldlengthhistogram=FILE");
            return nothing;
        }

        return HistogramFile.Read(new WorkloadFile(name, text), _bag.Errors, _bag.Warnings) ?? nothing;
    }

    private LengthSpec ReadScanLength()
    {
        var min = _bag.Number("minscanlength", 1, 1, MaxScanKeys);
        var max = _bag.Number("maxscanlength", 1000, 1, MaxScanKeys);
        if (min > max)
        {
            _bag.Error("minscanlength", $"minscanlength ({Text(min)}) must not exceed maxscanlength ({Text(max)})");
        }

        var law = _bag.Word("scanlengthdistribution", 0, ScanLengths);
        return new LengthSpec(law == 0 ? LengthDistribution.Uniform : LengthDistribution.Zipfian, min, max);
    }

    private void ReadFlagsWithoutEffect(LengthSpec length)
    {
        if (!_bag.Flag("readallfields", true))
        {
            _bag.HasNoEffect("readallfields=false", "a read returns the whole record");
        }

        if (_bag.Flag("dataintegrity", false) && length.Distribution != LengthDistribution.Constant)
        {
            _bag.Error("dataintegrity",
                "dataintegrity=true requires constant-length records, as in YCSB; remove the property, "
                + "since Testbed always verifies values");
        }

        _bag.Ignore("readallfields");
        _bag.Ignore("dataintegrity");
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
