namespace Testbed.Checker;

/// <summary>The assumptions and resource limits of a check.</summary>
public sealed record CheckOptions
{
    public static CheckOptions Default { get; } = new();

    /// <summary>
    /// The initial value of each key. Keys that are not listed start with <see cref="InitialForAll"/>.
    /// </summary>
    public IReadOnlyDictionary<long, ulong>? InitialValues { get; init; }

    /// <summary>The initial value of keys not listed in <see cref="InitialValues"/>. Zero means absent.</summary>
    public ulong InitialForAll { get; init; }

    /// <summary>
    /// Maps value IDs to their original strings, which are needed to check appends. Null if the history has no string
    /// values.
    /// </summary>
    public HistoryTexts? Texts { get; init; }

    /// <summary>True for a cache history, which must not contain appends. See <see cref="CacheRule"/>.</summary>
    public bool AllowsMisses { get; init; }

    /// <summary>
    /// The maximum number of violations to describe per key. The counts still include all violations.
    /// </summary>
    public int MaxViolationsPerKey { get; init; } = 4;

    /// <summary>
    /// The step limit for the search on a key whose written values are not unique. If it is reached, the key's verdict
    /// is unknown.
    /// </summary>
    public long SearchSteps { get; init; } = 2_000_000;

    /// <summary>The memory limit for the search, in bytes. If it is exceeded, the key's verdict is unknown.</summary>
    public long SearchBytes { get; init; } = 256L << 20;

    /// <summary>Cancels the check, which then throws <see cref="OperationCanceledException"/>.</summary>
    public CancellationToken Cancel { get; init; }

    /// <summary>Returns the key's initial value, or 0 if it was absent.</summary>
    public ulong InitialValue(long key) =>
        InitialValues is not null && InitialValues.TryGetValue(key, out var value)
            ? value
            : InitialForAll;
}
