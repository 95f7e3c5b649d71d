using System.Text.RegularExpressions;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Queries a running node for its product name and version. The store description alone does not identify them, because
/// the node may run a fork of the store or belong to an attached cluster.
/// </summary>
internal sealed record VersionProbe : Probe
{
    [Key("The store name used in the title. It is replaced if the group (?<store>...) captures a different name.")]
    public string? Expects { get; init; }

    /// <summary>
    /// Returns a copy of the store description that uses the product name in the response, together with a string that
    /// holds that name and the version.
    /// </summary>
    public (SystemFile File, string Version) Apply(SystemFile file, Match answer)
    {
        var said = answer.Groups["store"].Value;
        var store = said.Length == 0 || said.Equals(Expects, StringComparison.OrdinalIgnoreCase) ? Expects ?? file.Title
            : char.ToUpperInvariant(said[0]) + said[1..];
        string? Renamed(string? text) =>
            Expects is [_, ..] ? text?.Replace(Expects, store, StringComparison.Ordinal) : text;
        return (file with { Title = Renamed(file.Title)!, Notes = Renamed(file.Notes) },
            $"{store} {answer.Groups["version"].Value}".TrimEnd());
    }
}
