using Testbed.Operations;
using Testbed.Workloads.Properties;

namespace Testbed.Workloads;

/// <summary>A workload file's text, and its name for error messages.</summary>
public sealed record WorkloadFile(string Name, string Text)
{
    /// <summary>Short names of the workloads that come with this program.</summary>
    public static IReadOnlyList<string> ShippedNames { get; } = ["a", "b", "c", "d", "e", "f"];

    /// <summary>The properties that the caller uses itself, so that no warning says they have no effect.</summary>
    public IReadOnlyList<string> UsedElsewhere { get; init; } = [];

    /// <summary>Returns the last value of each property, and one error for each invalid line.</summary>
    public IReadOnlyDictionary<string, string> ReadProperties(out IReadOnlyList<string> errors)
    {
        List<string> found = [];
        errors = found;
        return PropertyFile.Read(this, found).GroupBy(line => line.Name)
            .ToDictionary(lines => lines.Key, lines => lines.Last().Value);
    }

    /// <summary>
    /// Returns a built-in workload by its case-insensitive name (<c>a</c> to <c>f</c>, or <c>workloada</c> and so on),
    /// or null if there is none.
    /// </summary>
    public static WorkloadFile? Shipped(string name)
    {
        const string prefix = "workload";
        var isLong = name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);
        var letter = isLong ? name[prefix.Length..] : name;
        foreach (var known in ShippedNames)
        {
            if (string.Equals(known, letter, StringComparison.OrdinalIgnoreCase))
            {
                using var stream = typeof(WorkloadFile).Assembly.GetManifestResourceStream(prefix + known)
                    ?? throw new InvalidOperationException(
                        $"resource {prefix}{known} is missing from the assembly");
                using var reader = new StreamReader(stream);
                return new WorkloadFile(prefix + known, reader.ReadToEnd());
            }
        }

        return null;
    }
}

/// <summary>Describes a workload class other than YCSB's CoreWorkload for the property parser.</summary>
/// <param name="Name">The name used in <c>--workload</c> and the <c>workload</c> property.</param>
/// <param name="Defaults">The default properties, separated by spaces.</param>
/// <param name="Types">The supported operation types.</param>
public record WorkloadClass(string Name, string Defaults, IReadOnlyList<OperationType> Types)
{
    /// <inheritdoc cref="WorkloadSpec.FillsMisses"/>
    public bool FillsMisses { get; init; }

    public WorkloadFile File => new(Name, $"workload={Name} {Defaults}".Replace(' ', '\n'));
}

/// <summary>
/// The result of parsing a workload: a spec, or one-line errors that give the location, problem and fix.
/// </summary>
public sealed record WorkloadParseResult(
    WorkloadSpec? Spec, IReadOnlyList<string> Errors, IReadOnlyList<string> Warnings);
