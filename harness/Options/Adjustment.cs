namespace Testbed.Harness.Options;

/// <summary>A note on how a run fits its store, with the value that replaces a default, if any.</summary>
internal sealed class Adjustment(string note)
{
    public string Note => note;

    public Func<RunSpec, RunSpec>? Change { get; private init; }

    public static Adjustment Of<T>(Flag<T> flag, T value, string note) =>
        new(note) { Change = spec => spec.Derive(flag, value) };
}
