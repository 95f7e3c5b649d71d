using System.Globalization;

namespace Testbed.Workloads.Properties;

/// <summary>Checks for problems in the combination of properties that are individually valid.</summary>
internal static class SpecAdvice
{
    /// <summary>Adds a warning for each problem, or an error if the workload cannot run.</summary>
    public static void Give(WorkloadSpec spec, PropertyBag bag)
    {
        WarnOfMissingRecords(spec, bag);
        FindUnused(spec, bag);
        CheckMix(spec, bag);
    }

    /// <summary>
    /// Warns if only part of the records is loaded. YCSB expects other clients to load the rest, but here they stay
    /// missing, because inserts during the run start at <c>recordcount</c>.
    /// </summary>
    private static void WarnOfMissingRecords(WorkloadSpec spec, PropertyBag bag)
    {
        var (records, start, count) = (spec.RecordCount, spec.InsertStart, spec.InsertCount);
        List<string> missing = [];
        if (start > 0)
        {
            missing.Add($"0 to {Text(start - 1)}");
        }

        if (start + count < records)
        {
            missing.Add($"{Text(start + count)} to {Text(records - 1)}");
        }

        if (missing.Count > 0)
        {
            bag.Warn(bag.Has("insertcount") ? "insertcount" : "insertstart",
                $"records {string.Join(" and ", missing)} will not exist, since only {Text(count)} of "
                + $"{Text(records)} are loaded; reads of them will find nothing. Remove insertstart and "
                + "insertcount to load all records");
        }
    }

    /// <summary>Records the properties that have no effect because of other settings.</summary>
    private static void FindUnused(WorkloadSpec spec, PropertyBag bag)
    {
        var request = spec.RequestDistribution;
        if (request != RequestDistribution.ZipfExact)
        {
            bag.Unused("requires requestdistribution=zipf-exact", "zipfianconstant");
        }

        if (request != RequestDistribution.Hotspot)
        {
            bag.Unused("requires requestdistribution=hotspot", "hotspotdatafraction", "hotspotopnfraction");
        }

        if (request != RequestDistribution.Exponential)
        {
            bag.Unused("requires requestdistribution=exponential", "exponential.percentile", "exponential.frac");
        }
        else if (spec.ExponentialPercentile < 1)
        {
            bag.Warn("exponential.percentile",
                "exponential.percentile is a percentage, as in YCSB: write 95 for 95%, not 0.95");
        }

        if (spec.ScanProportion <= 0)
        {
            bag.Unused("the workload has no scans", "minscanlength", "maxscanlength", "scanlengthdistribution");
        }

        if (spec.HasTransactions)
        {
            bag.Unused("not used by list-append transactions", "valuesize", "fieldcount", "fieldlength", "writeallfields");
        }

        var law = spec.Length.Distribution;
        if (spec.LengthIsOfRecord)
        {
            bag.Unused("overridden by valuesize",
                "fieldlength", "minfieldlength", "fieldlengthdistribution", "fieldlengthhistogram");
        }
        else if (law == LengthDistribution.Histogram)
        {
            bag.Unused("overridden by the histogram", "fieldlength", "minfieldlength");
        }
        else
        {
            bag.Unused("requires fieldlengthdistribution=histogram", "fieldlengthhistogram");
        }

        if (law == LengthDistribution.Constant)
        {
            bag.Unused("the length distribution is 'constant'", spec.LengthIsOfRecord ? "minvaluesize" : "minfieldlength");
        }
    }

    private static void CheckMix(WorkloadSpec spec, PropertyBag bag)
    {
        var sum = spec.Weights.Sum();
        if (sum <= 0)
        {
            bag.Error(
                "readproportion", "all operation proportions are zero; at least one must be "
                + "positive");
        }
        else if (Math.Abs(sum - 1) > 1e-6)
        {
            var total = sum.ToString("0.######", CultureInfo.InvariantCulture);
            bag.Warn("readproportion", $"the proportions add up to {total} instead of 1; treating them as relative weights");
        }
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
