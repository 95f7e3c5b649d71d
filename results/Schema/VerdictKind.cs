using System.Text.Json;
using System.Text.Json.Serialization;

namespace Testbed.Results;

/// <summary>The verdict on a run. A history by itself can only be valid, invalid or unknown.</summary>
[JsonConverter(typeof(VerdictConverter))]
public enum VerdictKind
{
    /// <summary>The run was interrupted before its history was fully checked.</summary>
    Unchecked = 0,

    Valid = 1,

    /// <summary>Anomalies were found, but none violates the store's declared guarantees.</summary>
    Found = 2,

    /// <summary>The store violated one of its declared guarantees.</summary>
    Invalid = 3,

    /// <summary>The check was inconclusive.</summary>
    Unknown = 4,

    /// <summary>The run did not execute as planned, so its results cannot be used.</summary>
    Void = 5,
}

public static class Verdicts
{
    /// <summary>Returns the verdict as written in files, such as <c>valid</c>.</summary>
    public static string Word(this VerdictKind verdict) => verdict.ToString().ToLowerInvariant();

    /// <summary>Returns the verdict as written in headlines, such as <c>VALID</c>.</summary>
    public static string Headline(this VerdictKind verdict) => verdict.ToString().ToUpperInvariant();

    /// <summary>Returns true if the run's metrics are usable, that is, if the verdict is VALID or FOUND.</summary>
    public static bool Counts(this VerdictKind verdict) => verdict is VerdictKind.Valid or VerdictKind.Found;
}

internal sealed class VerdictConverter()
    : JsonStringEnumConverter<VerdictKind>(JsonNamingPolicy.SnakeCaseLower, allowIntegerValues: false);
