using System.Globalization;
using Testbed.Harness.Load.Workloads;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Harness.Options;

/// <summary>Resolves the workload that the options select.</summary>
internal static class WorkloadChoice
{
    private const int MaxFileKibibytes = 16 * 1024;
    private static readonly string[] TypicalNames = ["recordcount", "operationcount", "proportion"];
    private static readonly string[] LengthNames = ["fieldcount", "fieldlength", "valuesize", "minvaluesize"];

    /// <summary>An internal option that lists the properties from which the database login was taken.</summary>
    public static Flag<IReadOnlyList<string>> OfLogin { get; } =
        new("login-properties", Forms.Text("NAME").Many(), "") { Default = [] };

    public static string[] Names => [.. WorkloadFile.ShippedNames, .. KnownWorkloads.All.Select(known => known.Name)];

    /// <summary>The options that are shorthands for workload properties.</summary>
    public static (Flag<long> Flag, string Property)[] Shorthands =>
        [(Flags.Records, "recordcount"), (Flags.ValueSize, "valuesize")];

    /// <summary>
    /// Returns the resolved workload and its warnings. The bundled workloads have YCSB's tiny example sizes, so the
    /// defaults of <c>--records</c> and <c>--value-size</c> override them. Throws <see cref="UsageException"/> with one
    /// line per error.
    /// </summary>
    public static (WorkloadSpec Spec, IReadOnlyList<string> Warnings) Resolve(RunSpec spec, string directory)
    {
        var chosen = spec.Get(Flags.Workload);
        var shipped = WorkloadFile.Shipped(chosen);
        if (shipped is not null && spec.Has(Flags.Workload))
        {
            RefuseIfAlsoFile(chosen, shipped, directory);
        }

        var properties = spec.Get(Flags.Properties);
        var overrides = properties.Select(p => $"{p.Key}={p.Value}").ToList();
        foreach (var (flag, name) in Shorthands)
        {
            var isSized = shipped is null
                || (flag == Flags.Records ? [name] : LengthNames).Any(properties.ContainsKey);
            if (spec.Has(flag) || !isSized)
            {
                var text = spec.Get(flag).ToString(CultureInfo.InvariantCulture);
                UsageException.ThrowIf(properties.TryGetValue(name, out var other) && other != text,
                    $"{flag.Name} {text} and -p {name}={other} contradict each other", flag, Flags.Properties);
                overrides.Add($"{name}={text}");
            }
        }

        var file = (shipped ?? Read(chosen, directory)) with { UsedElsewhere = spec.Get(OfLogin) };
        var result = WorkloadSpec.Parse(file, overrides, path => ReadText(path, directory), KnownWorkloads.All);
        return (result.Spec ?? throw new UsageException(string.Join('\n', result.Errors)), result.Warnings);
    }

    /// <summary>Merges the contents of <c>--property-file</c> below the properties and their shorthands.</summary>
    public static RunSpec WithPropertyFiles(RunSpec spec, string directory)
    {
        if (!spec.Has(Flags.PropertyFiles))
        {
            return spec;
        }

        var overridden = Shorthands.Where(each => spec.Has(each.Flag)).Select(each => each.Property);
        var ofFiles = spec.Get(Flags.PropertyFiles).Select(path => PropertiesOf(Read(path, directory)))
            .Aggregate(Forms.Pairs.Join!).ExceptBy(overridden, each => each.Key).ToDictionary();
        return spec.Derive(Flags.Properties, Forms.Pairs.Join!(ofFiles, spec.Said.Get(Flags.Properties)));
    }

    /// <summary>Returns the properties of the workload's file and of the options, whatever their names.</summary>
    public static IReadOnlyDictionary<string, string> AllProperties(RunSpec spec, string directory)
    {
        var name = spec.Get(Flags.Workload);
        var ofFile = PropertiesOf(WorkloadFile.Shipped(name) ?? Read(name, directory));
        return Forms.Pairs.Join!(ofFile, spec.Get(Flags.Properties));
    }

    private static IReadOnlyDictionary<string, string> PropertiesOf(WorkloadFile file)
    {
        var properties = file.ReadProperties(out var errors);
        return errors.Count == 0 ? properties : throw new UsageException(string.Join('\n', errors));
    }

    private static void RefuseIfAlsoFile(string name, WorkloadFile shipped, string directory)
    {
        // A file with a one-letter name may be unrelated, so check that it looks like a workload.
        var isLetter = name.Length == 1;
        var isAmbiguous = File.Exists(Path.Combine(directory, name)) && (!isLetter || IsWorkload(name, directory));
        var otherName = isLetter ? shipped.Name : shipped.Name[^1..];
        UsageException.ThrowIf(isAmbiguous,
            $"--workload: '{name}' matches both a local file and a bundled workload; use ./{name} for the file, "
            + $"or {otherName} for the bundled one", Flags.Workload);
    }

    private static bool IsWorkload(string path, string directory)
    {
        try
        {
            return ReadText(path, directory) is { } text
                && TypicalNames.Any(name => text.Contains(name, StringComparison.OrdinalIgnoreCase));
        }
        catch (UsageException)
        {
            return false;
        }
    }

    private static WorkloadFile Read(string path, string directory) => ReadText(path, directory) is { } text
        ? new WorkloadFile(path, text)
        : KnownWorkloads.Find(path)?.File
        ?? throw new UsageException($"--workload: '{path}' is neither a bundled workload ("
            + string.Join(", ", Names) + ") nor a readable file");

    /// <summary>Reads a file referenced by an option or a workload. Returns null if it cannot be read.</summary>
    private static string? ReadText(string path, string directory)
    {
        try
        {
            // Pipes are rejected because the file is read again when the run starts, and on every rerun.
            return SavedText.ReadShort(Path.GetFullPath(path, directory), MaxFileKibibytes,
                why => new UsageException($"--workload: {path} {why}"), takesPipes: false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
