using Testbed.Reports;

namespace Testbed.Harness.Runs.Specs;

/// <summary>Reads the files of <c>--limits</c>.</summary>
internal static class ThresholdFile
{
    /// <summary>
    /// What may stand around a threshold that went through a spreadsheet or a shell script.
    /// </summary>
    private static readonly char[] Wrapping = [' ', '\t', '\u00a0', '"', '\'', ',', ';'];

    /// <summary>The spec with the thresholds of its files beside the others.</summary>
    public static RunSpec Load(RunSpec spec, string folder) => !spec.Has(Flags.ThresholdFiles) ? spec
        : spec.Derive(Flags.Threshold,
            [.. spec.Get(Flags.Threshold),
                .. spec.Get(Flags.ThresholdFiles).SelectMany(f => Read(f, folder))]);

    /// <summary>Throws <see cref="UsageException"/> with a line for each mistake.</summary>
    public static List<Limit> Read(string path, string folder)
    {
        var name = Path.GetDirectoryName(path) == folder ? Path.GetFileName(path) : path;
        var (limits, errors) = (new List<Limit>(), new List<string>());
        foreach (var (place, line) in TypedFile.Lines(
            name, TypedFile.Read(Flags.ThresholdFiles, name, folder)))
        {
            var text = line.Split('#')[0].Trim(Wrapping);
            if (LimitText.TryParse(text, Suggestions.Hint, out var limit, out var why))
            {
                limits.Add(limit);
            }
            else if (text.Length > 0)
            {
                errors.Add(TableLayout.Printable($"{place}: {why}"));
            }
        }

        UsageException.ThrowIf(errors.Count > 0, string.Join('\n', errors));
        UsageException.ThrowIf(limits.Count == 0,
            $"--limits: {name} has no limit; write one on each line, such as read.p99 < 20ms",
            Flags.ThresholdFiles);
        return limits;
    }
}
