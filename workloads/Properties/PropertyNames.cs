namespace Testbed.Workloads.Properties;

internal static class PropertyNames
{
    /// <summary>The properties that affect the workload.</summary>
    public static readonly string[] Effective =
    [
        "appendproportion", "compareandsetproportion", "maxlistlength", "maxtransactionlength",
        "core_workload_insertion_retry_interval", "core_workload_insertion_retry_limit", "dataintegrity",
        "deleteproportion", "exponential.frac", "exponential.percentile", "fieldcount", "fieldlength",
        "fieldlengthdistribution", "fieldlengthhistogram", "hotspotdatafraction", "hotspotopnfraction",
        "insertcount", "insertorder", "insertproportion", "insertstart", "maxexecutiontime", "maxscanlength",
        "minfieldlength", "minscanlength", "minvaluesize", "operationcount", "readallfields",
        "readmodifywriteproportion", "readproportion", "recordcount", "requestdistribution",
        "scanlengthdistribution", "scanproportion", "updateproportion", "valuesize", "valuesizedistribution",
        "workload", "writeallfields", "zeropadding", "zipfianconstant",
    ];

    /// <summary>The YCSB properties that Testbed ignores, each with the equivalent option if there is one.</summary>
    private static readonly Dictionary<string, string?> WithoutEffect = new(StringComparer.Ordinal)
    {
        ["columnfamily"] = null,
        ["db"] = "--system",
        ["dotransactions"] = null,
        ["exporter"] = null,
        ["exportfile"] = "--results",
        ["fieldnameprefix"] = null,
        ["label"] = "--label",
        ["measurementtype"] = null,
        ["readallfieldsbyname"] = null,
        ["status"] = null,
        ["table"] = null,
        ["target"] = "--rate",
        ["threadcount"] = "--clients",
    };

    public static bool IsEffective(string name) => Array.IndexOf(Effective, name) >= 0;

    /// <summary>Returns the command-line option equivalent to a YCSB property, or null if there is none.</summary>
    public static string? OptionFor(string name) => WithoutEffect.GetValueOrDefault(name);

    /// <summary>
    /// Returns the known property closest to a misspelled name. The edit distance may be at most 3, and at most a
    /// quarter of the property name's length. Returns null for an unrelated name, such as a setting of a database
    /// binding.
    /// </summary>
    public static string? Meant(string name)
    {
        if (WithoutEffect.ContainsKey(name))
        {
            return null;
        }

        // A spreadsheet export such as "recordcount;1000" parses as a name without a value, so use its first field.
        var plain = Plain(name.Trim(';', ',').Split(';', ',')[0]);
        return Effective
            .Select(known => (Known: known, Wrong: EditDistance(plain, Plain(known))))
            .Where(c => c.Wrong <= Math.Min(3, c.Known.Length / 4))
            .OrderBy(c => c.Wrong)
            .Select(c => c.Known)
            .FirstOrDefault();
    }

    /// <summary>
    /// Normalizes a name to lowercase letters and digits, so recordCount and record-count match recordcount.
    /// </summary>
    private static string Plain(string name) =>
        string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();

    /// <summary>
    /// Returns the candidate with the smallest edit distance to the name, ignoring candidates whose distance exceeds
    /// half their length. Returns null if no candidate is close enough.
    /// </summary>
    public static string? Nearest(string name, IReadOnlyList<string> candidates) => candidates
        .Where(candidate => EditDistance(name.ToLowerInvariant(), candidate) <= candidate.Length / 2)
        .MinBy(candidate => EditDistance(name.ToLowerInvariant(), candidate));

    // The Wagner-Fischer algorithm, keeping only one row of the matrix.
    private static int EditDistance(string a, string b)
    {
        int[] row = [.. Enumerable.Range(0, b.Length + 1)];
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var replace = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replace, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[b.Length];
    }
}
