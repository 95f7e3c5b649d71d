namespace Testbed.Harness.Options;

internal enum OriginKind
{
    /// <summary>The command line, or the code that calls the library.</summary>
    Given,

    Variable,

    File,

    /// <summary>The manifest of the run being repeated.</summary>
    EarlierRun,

    /// <summary>The default of a command such as <c>gate</c>.</summary>
    Default,

    /// <summary>Computed from other values. It is not stored, because a rerun computes it again.</summary>
    Derived,
}

/// <summary>Where a value came from.</summary>
/// <param name="Places">The variable names, file:line locations or run id. Empty for other kinds of origin.</param>
internal sealed record Origin(OriginKind Kind, params IReadOnlyList<string> Places)
{
    public static Origin Given { get; } = new(OriginKind.Given);

    /// <summary>Prefixes each line of a message with the given locations.</summary>
    public static string Locate(IEnumerable<string> places, string message) =>
        string.Join(", ", places.Distinct()) is { Length: > 0 } where
            ? string.Join('\n', message.Split('\n').Select(line => $"{where}: {line}")) : message;
}
