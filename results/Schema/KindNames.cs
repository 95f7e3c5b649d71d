namespace Testbed.Results;

/// <summary>The names of the two kinds of operations that are judged separately. They are stored in files.</summary>
public static class KindNames
{
    public const string Reads = "reads";

    public const string Writes = "writes";

    public static IReadOnlyList<string> Both { get; } = [Reads, Writes];
}
