namespace Testbed.Harness.Stores;

/// <summary>Specifies how an option is handled when attaching to a running cluster.</summary>
internal enum AttachRule
{
    /// <summary>The option is rejected, because it applies only when starting nodes.</summary>
    Refused,

    /// <summary>The given value must match the value that the nodes report.</summary>
    MustAgree,

    /// <summary>Clients use the given value, and default to the value that the nodes report.</summary>
    Chosen,
}

/// <summary>
/// A system-specific option, declared once by its system. The command line, state file, node arguments, manifest and
/// attach check all handle it generically.
/// </summary>
internal sealed record SystemOption
{
    /// <summary>The option's name on the command lines of both the harness and the nodes.</summary>
    public required string Name { get; init; }

    /// <summary>The option's name in manifests, state files and node status.</summary>
    public required string Key { get; init; }

    public required string Help { get; init; }

    /// <summary>The allowed values, default first. Empty if the option takes a number of bytes.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    public long Min { get; init; } = 1;

    public long Max { get; init; } = 1L << 40;

    /// <summary>The error message shown if the option is used with another system.</summary>
    public required string Refusal { get; init; }

    /// <summary>How the option is handled when attaching to a running cluster.</summary>
    public AttachRule OnAttach { get; init; }

    /// <summary>The default value, or null to let the nodes choose.</summary>
    public string? Default => Words.Count > 0 ? Words[0] : null;
}
