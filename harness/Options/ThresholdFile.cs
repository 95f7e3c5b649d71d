using Testbed.Evaluation;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Options;

internal static class ThresholdFile
{
    /// <summary>Characters to trim from a threshold that was copied from a spreadsheet or shell script.</summary>
    private static readonly char[] Wrapping = [' ', '\t', '\u00a0', '"', '\'', ',', ';'];

    public static RunSpec Load(RunSpec spec, string directory) => !spec.Has(Flags.ThresholdFiles) ? spec
        : spec.Derive(Flags.Threshold,
            [.. spec.Get(Flags.Threshold),
                .. spec.Get(Flags.ThresholdFiles).SelectMany(f => Read(f, directory))]);

    /// <summary>Parses a threshold file. Throws <see cref="UsageException"/> with one line per error.</summary>
    public static List<Threshold> Read(string path, string directory)
    {
        var name = Path.GetDirectoryName(path) == directory ? Path.GetFileName(path) : path;
        var (thresholds, errors) = (new List<Threshold>(), new List<string>());
        foreach (var (place, line) in UserTextFile.Lines(
            name, UserTextFile.Read(Flags.ThresholdFiles, name, directory)))
        {
            var text = line.Split('#')[0].Trim(Wrapping);
            if (ThresholdText.TryParse(text, Suggestions.Hint, out var threshold, out var why))
            {
                thresholds.Add(threshold);
            }
            else if (text.Length > 0)
            {
                errors.Add(TableLayout.Printable($"{place}: {why}"));
            }
        }

        UsageException.ThrowIf(errors.Count > 0, string.Join('\n', errors));
        UsageException.ThrowIf(thresholds.Count == 0,
            $"--limits: {name} contains no thresholds; expected one per line, such as 'read.p99 < 20ms'",
            Flags.ThresholdFiles);
        return thresholds;
    }
}
