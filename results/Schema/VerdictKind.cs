using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>The verdict on a run. A history by itself can only be valid, invalid or unknown.</summary>
[JsonConverter(typeof(VerdictConverter))]
public enum VerdictKind
{
    /// <summary>The run was cut off before its history was checked to the end.</summary>
    Unchecked = 0,

    Valid = 1,

    /// <summary>Anomalies were found, but they break none of the store's promises.</summary>
    Found = 2,

    /// <summary>The store broke one of its promises.</summary>
    Invalid = 3,

    /// <summary>The check could not decide.</summary>
    Unknown = 4,

    /// <summary>The run proves nothing.</summary>
    Void = 5,
}

public static class Verdicts
{
    /// <summary>Returns the verdict as written in files, such as <c>valid</c>.</summary>
    public static string Word(this VerdictKind verdict) => verdict.ToString().ToLowerInvariant();

    /// <summary>Returns the verdict as written in headlines, such as <c>VALID</c>.</summary>
    public static string Headline(this VerdictKind verdict) => verdict.ToString().ToUpperInvariant();

    /// <summary>Returns true if the run's metrics are usable, because no response broke a promise.</summary>
    public static bool Counts(this VerdictKind verdict) => verdict is VerdictKind.Valid or VerdictKind.Found;
}

internal sealed class VerdictConverter()
    : JsonStringEnumConverter<VerdictKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
