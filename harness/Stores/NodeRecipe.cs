using System.Collections.ObjectModel;

namespace Testbed.Harness.Stores;

/// <summary>
/// Everything needed to start a node besides its program and arguments, with placeholders already expanded.
/// </summary>
internal sealed record NodeRecipe
{
    /// <summary>
    /// The environment variables to set. A null value unsets a variable, and a name ending in <c>*</c> matches by
    /// prefix.
    /// </summary>
    public IReadOnlyDictionary<string, string?> Environment { get; init; } = ReadOnlyDictionary<string, string?>.Empty;

    /// <summary>The files to create in the data directory before the first start, with their contents.</summary>
    public IReadOnlyDictionary<string, string> Files { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// Commands that must succeed in the data directory before the first start. They run after the files are created.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<string>> Prepare { get; init; } = [];

    /// <summary>A shell command that receives the program and its arguments as <c>$@</c>.</summary>
    public string? Shell { get; init; }

    /// <summary>The commands of helper processes that run for the lifetime of the cluster, by name.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Sidecars { get; init; } =
        ReadOnlyDictionary<string, IReadOnlyList<string>>.Empty;
}
