namespace Testbed.Operations;

/// <summary>The durability of an acknowledged write, from weakest to strongest.</summary>
public enum Durability
{
    /// <summary>Nothing is written to disk. A node loses all its data when its process exits.</summary>
    Memory,

    /// <summary>The write has reached the operating system and survives a process crash.</summary>
    Os,

    /// <summary>The write has been synced to disk and survives a power failure.</summary>
    Fsync,
}

/// <summary>Formats and parses <see cref="Durability"/> levels for options, store descriptions and manifests.</summary>
public static class DurabilityWords
{
    /// <summary>
    /// Returns the name of a durability level, or <c>unknown</c> if it is null. The level is null for an external store
    /// that does not report it.
    /// </summary>
    public static string Word(this Durability? level) => level?.Word() ?? "unknown";

    /// <summary>Returns the name of a durability level: <c>memory</c>, <c>os</c> or <c>fsync</c>.</summary>
    public static string Word(this Durability level) => level switch
    {
        Durability.Memory => "memory",
        Durability.Os => "os",
        Durability.Fsync => "fsync",
        _ => throw new ArgumentOutOfRangeException(nameof(level)),
    };

    /// <summary>Parses a durability level, ignoring case. Returns null if the name is not recognized.</summary>
    public static Durability? Parse(string? word) => word?.ToLowerInvariant() switch
    {
        "memory" => Durability.Memory,
        "os" => Durability.Os,
        "fsync" => Durability.Fsync,
        _ => null,
    };
}
